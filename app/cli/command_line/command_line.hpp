// One invocation of the command line: it parses the arguments, and runs the chosen command. It also defines the options that many commands
// share, which choose the settings and the node to connect to. The commands themselves are declared in commands.hpp.
#pragma once

#include <functional>
#include <iosfwd>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/cli.hpp"
#include "app/cli/command_line/cli11.hpp"
#include "app/cli/remote.hpp"

namespace crema::cli {

class command_line {
 public:
  struct common_arguments {
    // The arguments that settings() uses.
    std::string system, config_file, data, listen, node_name, node_listen, contexts;
    std::vector<std::string> sets, join;
    // The arguments that node() uses.
    std::string url = "http://127.0.0.1:8080", token;
    bool json = false;
  };

  /// Declares all commands. The arguments must outlive this object.
  command_line(const actions& callbacks, std::ostream& out, std::ostream& err);

  bool has_command(const std::string& name) const;
  /// Implements cli::run().
  int run(int argc, const char* const* argv);

  // For declaring commands

  CLI::App& root() noexcept { return app_; }
  const CLI::App& root() const noexcept { return app_; }
  /// Adds a subcommand to `to`. `what` runs if the user chooses the command, and returns the exit code.
  CLI::App& add_command(CLI::App& to, const char* name, const char* help, const std::function<int()>& what);
  /// Adds a command that talks to a running node. It gets --url, --token and --json.
  CLI::App& add_remote(CLI::App& to, const char* name, const char* help, const std::function<int()>& what);
  /// Adds a command that only has subcommands.
  CLI::App& add_group(const char* name, const char* help);
  /// Adds --config, --data and --set.
  void add_settings_options(CLI::App& to);
  /// Adds an option or a positional argument that chooses the system.
  void add_system_option(CLI::App& to, const char* option);
  /// Adds SYSTEM and --all.
  void add_system_or_all_options(CLI::App& to);
  /// Creates an object to hold the parsed values of options. The object is destroyed with the command line.
  template <class Arguments, class... Given>
  Arguments& make_arguments(Given&&... given) {
    const auto made = std::make_shared<Arguments>(std::forward<Given>(given)...);
    argument_storage_.push_back(made);
    return *made;
  }

  // For running a command

  common_arguments& common() noexcept { return args_; }
  const common_arguments& common() const noexcept { return args_; }
  const actions& callbacks() const noexcept { return actions_; }
  std::ostream& out() const noexcept { return out_; }
  std::ostream& err() const noexcept { return err_; }
  /// The whole command line as the user typed it, including the program.
  const std::vector<std::string>& invocation() const noexcept { return invocation_; }
  /// Returns the sources of the settings: the file, the environment and the flags. Throws usage_error.
  config::sources sources() const;
  /// Loads the settings from sources(). Throws usage_error or config::config_error.
  config::values settings() const;
  /// Returns a client for the node at --url.
  remote node() const;
  /// Returns a client for fetching a report that every node can give, such as the cluster's status. If the node at --url is down, and
  /// `crema launch` started it, the client connects to another node of that launcher.
  remote any_node() const;

 private:
  int report_error(const std::string& why, exit_code code = usage);

  const actions& actions_;
  std::ostream& out_;
  std::ostream& err_;
  CLI::App app_;
  common_arguments args_;
  std::vector<std::shared_ptr<void>> argument_storage_;
  std::vector<std::string> invocation_;
  std::vector<CLI::App*> remote_commands_;
  std::function<int()> chosen_;
};

}  // namespace crema::cli
