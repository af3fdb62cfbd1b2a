#pragma once

#include <cstdint>
#include <string>

namespace crema::cli {

/// The state of one node, as a launcher reports it to `crema ps`, `restart` and `scale`.
struct launched_node {
  static constexpr std::uint32_t per_microservice_max = 9;

  std::string name{}, url{};
  /// The name of the node's microservice. A microservice has the same name as its first node. Empty if the system is not split into
  /// microservices.
  std::string microservice{};
  std::uint32_t number = 1;  ///< the node's position in its microservice, starting at 1
  std::string status{}, note{};
  std::int64_t process = 0;  ///< the process id, or 0 if no process is running
  std::int64_t up_seconds = 0;
  std::uint64_t restarts = 0;  ///< how often the node was restarted after a failure
  /// What the launcher is waiting for, such as "drink to become ready". Empty if it is not waiting.
  std::string awaited{};
  bool is_changing = false;           ///< a requested start, restart or stop has not ended yet
  std::string failure{};              ///< why the last requested change failed; empty if it did not fail
  bool is_release_unchanged = false;  ///< the process has the same program and settings file as the one before it
};

}  // namespace crema::cli
