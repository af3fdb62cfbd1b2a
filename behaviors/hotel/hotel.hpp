// Hotel booking. A booking and its payment form one transaction; notifications and views are asynchronous.
#pragma once

#include <crema/declaration.hpp>

namespace crema::hotel {

system_declaration hotel();

}  // namespace crema::hotel
