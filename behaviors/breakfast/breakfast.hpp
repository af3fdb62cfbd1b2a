// Breakfast delivery. Order, customer, stock and payment form one synchronous chain; the delivery is asynchronous.
#pragma once

#include <crema/declaration.hpp>

namespace crema::breakfast {

system_declaration breakfast();

}  // namespace crema::breakfast
