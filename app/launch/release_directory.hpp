// Finds the working directory of a release. A process cannot follow a link such as `current` after it has entered the directory, so the
// launcher remembers the path that led there, and resolves it again for each process.
#pragma once

#include <filesystem>
#include <string>

namespace crema::launch {

/// Searches PATH for the program in the same way as execvp(). A relative result is relative to the working directory.
std::filesystem::path find_program(const std::string& name);

/// Returns a path of the working directory that leads through the same links as the path of `program`. If the program is somewhere else,
/// returns the path that the shell has given in $PWD.
std::filesystem::path release_directory(const std::string& program);

}  // namespace crema::launch
