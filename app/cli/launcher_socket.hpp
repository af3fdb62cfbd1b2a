// How commands reach a launcher: to list, restart or add its nodes, or to find another node when the node at their URL is down.
//
// The launcher listens on one abstract Unix socket for each node's HTTP address. Such a socket ends with its process, so no stale list can
// lead a command, and its token, to another system. Any user can use an abstract name, so each side accepts only its own user.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "app/cli/launched_node.hpp"
#include "app/cli/launcher_request.hpp"

namespace crema::cli {

class launcher_socket {
 public:
  /// Refuses a request by throwing an exception with a sentence for the operator.
  using handler = std::function<std::vector<launched_node>(const launcher_request&)>;

  /// A URL whose socket cannot be created is left out.
  explicit launcher_socket(const std::vector<std::string>& urls);
  ~launcher_socket();
  launcher_socket(const launcher_socket&) = delete;
  launcher_socket& operator=(const launcher_socket&) = delete;

  /// For poll().
  std::vector<int> descriptors() const;
  /// Answers the requests that have arrived. Does not block.
  void answer(const handler& handle);

 private:
  std::vector<int> listeners_;
  std::deque<int> callers_;  // whose requests have not arrived yet
};

/// Asks the launcher that has a node at `url`. Returns nullopt if this user runs no such launcher on this machine. Throws command_failed if
/// the launcher refuses, or does not answer in time.
std::optional<std::vector<launched_node>> ask_launcher(const std::string& url, const launcher_request& request,
                                                       std::chrono::seconds time_limit);

}  // namespace crema::cli
