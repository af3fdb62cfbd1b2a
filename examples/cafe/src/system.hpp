#pragma once

#include <crema/declaration.hpp>

namespace cafe {

crema::system_declaration declare();

}  // namespace cafe
