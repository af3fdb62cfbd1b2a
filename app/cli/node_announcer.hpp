// Lets a command find the other nodes of a launcher when the one at its URL is down.
//
// The launcher listens on one abstract Unix socket for each node's HTTP address, and answers with the URLs of all nodes. Such a socket ends
// with its process, so no stale list can lead a command, and its token, to another system.
#pragma once

#include <string>
#include <vector>

namespace crema::cli {

class node_announcer {
 public:
  /// A node whose socket cannot be created is not announced.
  explicit node_announcer(const std::vector<std::string>& urls);
  ~node_announcer();
  node_announcer(const node_announcer&) = delete;
  node_announcer& operator=(const node_announcer&) = delete;

  const std::vector<int>& sockets() const noexcept { return sockets_; }  ///< for poll()
  /// Does not block.
  void answer() const;

 private:
  std::string lines_;
  std::vector<int> sockets_;
};

/// The URLs of all nodes of the launcher that has a node at `url`. Empty if this user runs no such launcher on this machine.
std::vector<std::string> announced_nodes(const std::string& url);

}  // namespace crema::cli
