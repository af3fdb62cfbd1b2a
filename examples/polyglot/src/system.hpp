#pragma once

#include <crema/declaration.hpp>

namespace polyglot {

/// The cafeteria, and a saga that reserves each order's ingredients at the inventory.
crema::system_declaration declare();

}  // namespace polyglot
