// The entry point of a program that serves one or more systems.
//
//   int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "tickets", .systems = {tickets::declaration}}); }
//
// The program gets the commands serve, verify, backup, restore, trace and all others that `--help` lists. Build it with the CMake function
// crema_add_program, which links the engine, the chosen modules, the allocator and the web pages. To run a node inside a program that has
// its own main(), use node.hpp instead.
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

/// A function that returns a system's declaration. It is called several times, and must return the same declaration each time.
using declare_system = system_declaration (*)();

/// A command that a program adds to the built-in commands, such as `crema new DIRECTORY`.
struct program_command {
  struct argument {
    std::string name;  ///< a name like "DIRECTORY" declares a positional argument, and "--seconds" an option
    std::string help;
    std::optional<std::string> default_value{};  ///< if there is no default, the argument is required
    std::vector<std::string> choices{};          ///< the allowed values; if empty, any value is allowed
  };
  std::string name;  ///< must differ from the names of the built-in commands
  std::string help;  ///< a description of one line, for --help
  std::vector<argument> arguments;
  /// Runs the command. It receives one value for each of `arguments`, and returns the exit code. If it throws a std::exception, the message
  /// is printed, and the exit code is 1.
  std::function<int(const std::vector<std::string>& values)> run;
  std::string footer{};  ///< details and examples, shown at the end of the command's --help
};

struct program {
  std::string name{};                     ///< the executable's name, used in help texts, errors and suggested commands
  std::string version{};                  ///< optional; the command `version` prints it before the version of Crema
  std::vector<declare_system> systems{};  ///< at least one system, each with a different name; the first is the default
  std::vector<program_command> commands{};
};

/// Runs one command line, and returns the exit code: 0 for success, 1 for a failure, and 2 for wrong usage or wrong settings. All errors,
/// including mistakes in `p` or in a declaration, are printed to standard error. Call serve() once, from main(), before any thread is
/// started, because it takes over the signal handling of the process.
int serve(int argc, const char* const* argv, const program& p);

class node_module;

namespace detail {
/// A file of the web UI, served under /ui/. crema_add_program generates the table of these files.
struct embedded_file {
  std::string_view name, plain, gzip;
};
std::span<const embedded_file> embedded_files() noexcept;

/// A module that is listed in MODULES of crema_add_program, which generates the table of these modules.
struct linked_module {
  std::string_view name;
  std::unique_ptr<node_module> (*make)();
};
std::vector<linked_module> linked_modules();
}  // namespace detail

}  // namespace crema
