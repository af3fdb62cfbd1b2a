// `crema ps`, `restart` and `scale` (docs/reference/launcher.md).
//
// The launcher only starts and stops processes. This class runs in the command's process: it requests those steps in the right order, and
// changes the cluster's membership over HTTP with the operator's token. Each step is idempotent, so running an interrupted command again
// completes it.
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
  /// `url` is the URL of one of the launcher's nodes. `timeout`, such as "30m", limits each wait separately. While a command waits, it
  /// writes to `progress` what it is waiting for.
  launched_system(std::string url, std::string timeout, std::ostream& out, std::ostream& progress);

  int list(bool as_json) const;
  /// Restarts the named microservices or nodes, or all nodes if `names` is empty. One node restarts at a time, and the first failure ends
  /// the command.
  int restart(const std::vector<std::string>& names) const;
  int scale(const std::string& microservice, std::uint32_t count, const std::string& token) const;

 private:
  std::vector<launched_node> ask(const launcher_request& request = {}) const;
  /// Polls until `awaited` returns an empty string. Any other string describes what is still awaited, and is shown to the user.
  void wait_for(const std::function<std::string()>& awaited) const;
  /// Waits until the launcher has finished the requested start, restart or stop of the node. Throws command_failed if that change failed.
  launched_node complete_change(const std::string& name) const;
  void remove(const remote& cluster, const std::string& name) const;

  const std::string url_, timeout_;
  const std::chrono::milliseconds time_limit_;
  std::ostream& out_;
  std::ostream& progress_;
};

}  // namespace crema::cli
