// The cafeteria: drink orders. Order, payment and sale form one synchronous chain; drinks, views and notifications are asynchronous.
#pragma once

#include <crema/declaration.hpp>

namespace crema::cafeteria {

system_declaration cafeteria();

}  // namespace crema::cafeteria
