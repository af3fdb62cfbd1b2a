// What `launch` starts: the nodes, with their addresses, directories and settings. Pure.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/cli.hpp"
#include "app/launch/added_node.hpp"

namespace crema::launch {

struct planned_node {
  std::string name{};
  std::string url{};  ///< of its HTTP API, as this machine reaches it
  std::filesystem::path directory{};
  std::vector<std::string> addresses{};           ///< all that it listens on
  std::map<std::string, std::string> settings{};  ///< they override the user's
  std::string microservice{};                     ///< the name of its first node; empty in a cluster that is not split
  std::uint32_t number = 1;                       ///< among the nodes of its microservice; the later nodes were added
  std::size_t port_offset = 0;                    ///< from the configured port of each listener
};

struct launch_plan {
  static constexpr std::size_t nodes_max = 64;

  std::filesystem::path directory{};     ///< has those of the nodes
  std::filesystem::path certificates{};  ///< empty: the nodes need no development certificates
  std::vector<planned_node> nodes{};     ///< all of the layout, also with --only
};

/// Throws config::config_error, which says what to change.
launch_plan make_plan(system_declaration system, const cli::launch_options& options);

/// Plans a further node of a microservice, without changing the plan. It gets the first ports from `added.port_offset` on that no planned
/// node has, and for which `is_free` holds. Throws config::config_error.
planned_node plan_added_node(const launch_plan& plan, const added_node& added, const std::function<bool(const planned_node&)>& is_free);

/// The added nodes as the text of their file, and the inverse. `file` is for the message of config::config_error.
std::string encode_added_nodes(const launch_plan& plan);
void plan_added_nodes(launch_plan& plan, const std::string& text, const std::filesystem::path& file);

/// The nodes to start: all, or the one of this name. Throws config::config_error.
std::vector<planned_node> select_nodes(const launch_plan& plan, const std::string& only);

/// The words, quoted where a shell needs it.
std::string shell_command(const std::vector<std::string>& words);

}  // namespace crema::launch
