// `crema audit verify`: checks that the lines of an audit log were not changed after they were written.
#pragma once

#include <filesystem>
#include <string>

namespace crema::commands {

/// Runs the command, and returns its exit code. `noted` is a digest that an earlier run has printed, or empty. Throws std::runtime_error.
int verify_audit(const std::filesystem::path& file, const std::string& noted);

}  // namespace crema::commands
