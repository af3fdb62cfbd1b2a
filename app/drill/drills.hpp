// `crema drill NAME [SYSTEM]`: the experiments of the originals (docs/drills.md). Start reading in drills.cpp.
#pragma once

#include <crema/serve.hpp>

namespace crema {

program_command drill_command();

}  // namespace crema
