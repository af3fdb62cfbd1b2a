// What `launch` starts: the nodes, with their addresses, directories and settings. Pure.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/cli.hpp"

namespace crema::launch {

struct planned_node {
  std::string name{};
  std::string url{};  ///< of its HTTP API, as this machine reaches it
  std::filesystem::path directory{};
  std::vector<std::string> addresses{};           ///< all that it listens on
  std::map<std::string, std::string> settings{};  ///< they override the user's
};

struct launch_plan {
  std::filesystem::path directory{};     ///< has those of the nodes
  std::filesystem::path certificates{};  ///< empty: the nodes need no development certificates
  std::vector<planned_node> nodes{};     ///< all of the layout, also with --only
};

/// Throws config::config_error, which says what to change.
launch_plan make_plan(system_declaration system, const cli::launch_options& options);

/// The nodes to start: all, or the one of this name. Throws config::config_error.
std::vector<planned_node> select_nodes(const launch_plan& plan, const std::string& only);

/// The words, quoted where a shell needs it.
std::string shell_command(const std::vector<std::string>& words);

}  // namespace crema::launch
