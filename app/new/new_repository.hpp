// The command `crema new DIRECTORY`. It creates the repository of a new system from the files in template/. The system gets the name of the
// directory.
#pragma once

#include <crema/serve.hpp>

namespace crema {

program_command new_repository_command();

}  // namespace crema
