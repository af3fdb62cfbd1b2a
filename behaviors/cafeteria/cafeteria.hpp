// The cafeteria, where customers order drinks. An order, its payment and its sale form one transaction. Drinks, views and notifications
// follow asynchronously.
#pragma once

#include <crema/declaration.hpp>

namespace crema {
class system_builder;
}

namespace crema::cafeteria {

system_declaration cafeteria();
/// Adds the cafeteria to a declaration that has further contexts.
void declare(system_builder& s);

}  // namespace crema::cafeteria
