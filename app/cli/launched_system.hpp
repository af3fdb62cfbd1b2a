// `crema ps`, `restart` and `scale` (docs/launcher.md).
//
// The launcher only starts and stops processes. This class puts the steps in order, and changes the cluster's members with the operator's
// token. Each step can be repeated, so a command that was interrupted is completed by running it again.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

#include "app/cli/launcher_socket.hpp"

namespace crema::cli {

class remote;

/// Each command returns the exit code, and throws usage_error or command_failed.
class launched_system {
 public:
  /// `url`: of a node of the launcher. `timeout`: "30m", for each wait. `progress` gets what a command waits for.
  launched_system(std::string url, std::string timeout, std::ostream& out, std::ostream& progress);

  int list(bool as_json) const;
  /// `names`: of microservices or nodes; empty: all. One node restarts at a time, and the first failure ends the command.
  int restart(const std::vector<std::string>& names) const;
  int scale(const std::string& microservice, std::uint32_t count, const std::string& token) const;

 private:
  std::vector<launched_node> ask(const launcher_request& request = {}) const;
  /// Polls until `awaited` returns an empty text.
  void wait_for(const std::function<std::string()>& awaited) const;
  /// Waits until the node's requested change has ended.
  launched_node complete_change(const std::string& name) const;
  void remove(const remote& cluster, const std::string& name) const;

  const std::string url_, timeout_;
  const std::chrono::milliseconds time_limit_;
  std::ostream& out_;
  std::ostream& progress_;
};

}  // namespace crema::cli
