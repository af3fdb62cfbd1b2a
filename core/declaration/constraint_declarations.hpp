#pragma once

#include <crema/declaration.hpp>

namespace crema {

/// Validates the system's constraints, finds the contexts that references name, and adds the indexes that the constraints need. Marks the
/// contexts that can be searched. Mistakes go to the system's log.
void complete_constraints(system_declaration& system);

}  // namespace crema
