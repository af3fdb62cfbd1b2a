// `crema drill NAME [SYSTEM]`: failure and load experiments on the example systems (rehearse-failures.md). Start reading in drills.cpp.
#pragma once

#include <crema/serve.hpp>

namespace crema {

program_command drill_command();

}  // namespace crema
