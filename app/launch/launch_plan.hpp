// Computes what `launch` starts: the nodes, with their addresses, directories and settings. These functions do no I/O.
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
  std::string url{};  ///< the URL at which this machine reaches the node's HTTP API
  std::filesystem::path directory{};
  std::vector<std::string> addresses{};           ///< all addresses that the node listens on
  std::map<std::string, std::string> settings{};  ///< settings that override the user's settings
  /// The name of the node's microservice. A microservice has the same name as its first node. Empty if the system is not split into
  /// microservices.
  std::string microservice{};
  /// The node's position in its microservice. Nodes after the first were added by `crema scale`.
  std::uint32_t number = 1;
  std::size_t port_offset = 0;  ///< added to the configured port of each listener
};

struct launch_plan {
  static constexpr std::size_t nodes_max = 64;

  std::filesystem::path directory{};     ///< the parent of the nodes' data directories
  std::filesystem::path certificates{};  ///< the directory of the development certificates; empty if none are needed
  std::vector<planned_node> nodes{};     ///< all nodes of the system, including those that --only does not start
};

/// Plans the nodes for the options. Throws a config::config_error that says what to change.
launch_plan make_plan(system_declaration system, const cli::launch_options& options);

/// Plans an additional node of a microservice, without changing `plan`. The node gets the lowest port offset, starting at
/// `added.port_offset`, whose ports no planned node uses and for which `is_free` returns true. Throws config::config_error.
planned_node plan_added_node(const launch_plan& plan, const added_node& added, const std::function<bool(const planned_node&)>& is_free);

/// Returns the content of the file `added-nodes`, which lists the nodes that `crema scale` has added.
std::string encode_added_nodes(const launch_plan& plan);
/// Adds to the plan the nodes that `crema scale` has added earlier. `text` is the content of the file `added-nodes`. Its path, `file`, is
/// used only in the message of a config::config_error.
void plan_added_nodes(launch_plan& plan, const std::string& text, const std::filesystem::path& file);

/// Returns the nodes to start: the node named `only`, or all nodes if `only` is empty. Throws config::config_error.
std::vector<planned_node> select_nodes(const launch_plan& plan, const std::string& only);

/// Joins the words into a command line, and quotes them where a shell needs it.
std::string shell_command(const std::vector<std::string>& words);

}  // namespace crema::launch
