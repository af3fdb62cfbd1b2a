// One run of the command line: it parses the arguments, and runs the chosen command. It has the options that commands of several kinds
// share, which are those for the settings and for the node to talk to. The commands themselves are in commands.hpp.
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
    // For settings()
    std::string system, config_file, data, listen, node_name, node_listen, contexts;
    std::vector<std::string> sets, join;
    // For node()
    std::string url = "http://127.0.0.1:8080", token;
    bool json = false;
  };

  /// Declares all commands. The arguments outlive it.
  command_line(const actions& does, std::ostream& out, std::ostream& err);

  bool has_command(const std::string& name) const;
  /// As cli::run().
  int run(int argc, const char* const* argv);

  // For declaring commands

  CLI::App& root() noexcept { return app_; }
  const CLI::App& root() const noexcept { return app_; }
  /// `what` runs if the command is chosen, and returns the exit code.
  CLI::App& add_command(CLI::App& to, const char* name, const char* help, const std::function<int()>& what);
  /// Adds a command that talks to a running node. It gets --url, --token and --json.
  CLI::App& add_remote(CLI::App& to, const char* name, const char* help, const std::function<int()>& what);
  /// Adds a command that only has subcommands.
  CLI::App& add_group(const char* name, const char* help);
  /// Adds --config, --data and --set.
  void take_settings(CLI::App& to);
  /// Adds an option or a positional argument that chooses the system.
  void take_system(CLI::App& to, const char* option);
  /// Adds SYSTEM and --all.
  void take_system_or_all(CLI::App& to);
  /// Makes an object that options are parsed into. It lives as long as the command line.
  template <class Arguments, class... Given>
  Arguments& keep(Given&&... given) {
    const auto made = std::make_shared<Arguments>(std::forward<Given>(given)...);
    kept_.push_back(made);
    return *made;
  }

  // For running a command

  common_arguments& common() noexcept { return args_; }
  const common_arguments& common() const noexcept { return args_; }
  const actions& does() const noexcept { return actions_; }
  std::ostream& out() const noexcept { return out_; }
  std::ostream& err() const noexcept { return err_; }
  /// The whole command line, with the program.
  const std::vector<std::string>& typed() const noexcept { return typed_; }
  /// The file, the environment and the flags. Throws usage_error.
  config::sources sources() const;
  /// Loaded from sources(). Also throws config::config_error.
  config::values settings() const;
  /// The node at --url.
  remote node() const;
  /// For a report that every node gives. If the node at --url is down, another one of its launcher is asked.
  remote any_node() const;

 private:
  int complain(const std::string& why, exit_code code = usage);

  const actions& actions_;
  std::ostream& out_;
  std::ostream& err_;
  CLI::App app_;
  common_arguments args_;
  std::vector<std::shared_ptr<void>> kept_;
  std::vector<std::string> typed_;
  std::vector<CLI::App*> remote_commands_;
  std::function<int()> chosen_;
};

}  // namespace crema::cli
