// The cafeteria, where customers order drinks. An order, its payment and its sale form one transaction. Drinks, views and notifications
// follow asynchronously.
#pragma once

#include <crema/declaration.hpp>

namespace crema::cafeteria {

system_declaration cafeteria();

}  // namespace crema::cafeteria
