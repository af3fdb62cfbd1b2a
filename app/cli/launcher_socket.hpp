// How commands reach a launcher: to list, restart or add its nodes, or to find another node when the node at their URL is down.
//
// The launcher listens on one abstract Unix socket for each node's HTTP address. An abstract socket disappears with its process, so it
// cannot become stale. (A stale file of addresses could direct a command and its token to another system.) Abstract sockets have no
// permissions, so each side checks that its peer runs as the same user.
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
  /// Executes a request, and returns the state of the nodes. To reject the request, it throws an exception with a message for the operator.
  using handler = std::function<std::vector<launched_node>(const launcher_request&)>;

  /// Listens on one socket for each URL. Skips a URL whose socket cannot be created.
  explicit launcher_socket(const std::vector<std::string>& urls);
  ~launcher_socket();
  launcher_socket(const launcher_socket&) = delete;
  launcher_socket& operator=(const launcher_socket&) = delete;

  /// Returns the file descriptors that the launcher must poll().
  std::vector<int> descriptors() const;
  /// Answers the requests that have arrived. Does not block.
  void answer(const handler& handle);

 private:
  std::vector<int> listeners_;
  std::deque<int> callers_;  // accepted connections whose requests have not arrived yet
};

/// Sends `request` to the launcher that has a node at `url`. Returns nullopt if this user runs no such launcher on this machine. Throws
/// command_failed if the launcher rejects the request, or does not respond in time.
std::optional<std::vector<launched_node>> ask_launcher(const std::string& url, const launcher_request& request,
                                                       std::chrono::seconds time_limit);

}  // namespace crema::cli
