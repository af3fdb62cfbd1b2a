// The path of the source tree, for tests that read its files. It does not depend on the working directory.
#pragma once

#include <filesystem>

namespace crema {

std::filesystem::path source_directory();

}  // namespace crema
