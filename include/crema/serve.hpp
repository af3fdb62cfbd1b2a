// The entry point of a program that serves one or more systems.
//
//   int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "tickets", .systems = {tickets::declaration}}); }
//
// To run a node beside other code, see node.hpp. The program has the commands serve, verify, backup, restore, trace and all others that
// `--help` lists. Build it with the CMake function crema_add_program, which links the engine, the chosen modules, the allocator and the
// browser pages.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

/// Returns a system's declaration. It is called several times, and must return the same result each time.
using declare_system = system_declaration (*)();

/// A command that a program has in addition to the built-in ones: `crema new DIRECTORY`.
struct program_command {
  struct argument {
    std::string name;  ///< "DIRECTORY" is positional, "--seconds" is an option
    std::string help;
    std::optional<std::string> default_value{};  ///< without one, the argument is required
    std::vector<std::string> choices{};          ///< empty: any value
  };
  std::string name;  ///< differs from the built-in commands
  std::string help;  ///< one line
  std::vector<argument> arguments;
  /// Gets one value for each argument, and returns the exit code. A std::exception is printed, and the exit code is 1.
  std::function<int(const std::vector<std::string>& values)> run;
  std::string footer{};  ///< the end of its --help: details and examples
};

struct program {
  std::string name{};                     ///< of the executable; help, errors and suggested commands use it
  std::string version{};                  ///< optional; `version` prints it before the version of Crema
  std::vector<declare_system> systems{};  ///< at least one, with different names; the first is the default
  std::vector<program_command> commands{};
};

/// Runs one command line, and returns the exit code: 0 done, 1 failed, 2 wrong usage or settings. Errors go to standard error, also those
/// in `p` or in a declaration. Call it once, from main(), before any thread is started: it takes over the signals of the process.
int serve(int argc, const char* const* argv, const program& p);

class node_module;

namespace detail {
/// A file below /ui/. crema_add_program generates the table of them.
struct embedded_file {
  std::string_view name, plain, gzip;
};
std::span<const embedded_file> embedded_files() noexcept;

/// An entry of MODULES in crema_add_program, which generates the table of them.
struct linked_module {
  std::string_view name;
  std::unique_ptr<node_module> (*make)();
};
std::vector<linked_module> linked_modules();
}  // namespace detail

}  // namespace crema
