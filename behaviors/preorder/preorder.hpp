// Smartphone pre-reservation. A reservation and its payment form one transaction; the receipt and the view are asynchronous.
#pragma once

#include <crema/declaration.hpp>

namespace crema::preorder {

system_declaration preorder();

}  // namespace crema::preorder
