// `crema new DIRECTORY`: writes the files of template/ for a new system, which is named after the directory.
#pragma once

#include <crema/serve.hpp>

namespace crema {

program_command new_repository_command();

}  // namespace crema
