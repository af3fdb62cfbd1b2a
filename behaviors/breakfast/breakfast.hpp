// The breakfast delivery system. Placing an order is one transaction, which checks the customer, takes the stock and pays. The delivery
// follows asynchronously.
#pragma once

#include <crema/declaration.hpp>

namespace crema::breakfast {

system_declaration breakfast();

}  // namespace crema::breakfast
