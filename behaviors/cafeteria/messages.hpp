// Notifications to customers.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::cafeteria {

/// One message for each change of an order's status, and each receipt. It begins with the original's sentence; that of an order with
/// lines also names shop, products and amount. An order with neither phone number nor e-mail address causes none.
void declare_messages(system_builder&);

}  // namespace crema::cafeteria
