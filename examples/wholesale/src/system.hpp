#pragma once

#include <crema/declaration.hpp>

namespace domain {

crema::system_declaration declare();

}  // namespace domain
