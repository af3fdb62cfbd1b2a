// A shard's peer connections, with routing around a failed connection.
//
// A node that has lost only its connection to the leader could not serve requests, although the other nodes reach both. So its messages are
// relayed through a third node. Any two majorities share a node, so one relay is always enough. Files are not relayed.
//
// Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/host/context/host_messages.hpp"
#include "cluster/transport/peer_transport.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

using route_table = std::map<std::string, std::string>;  ///< disconnected node → its relay node

class routed_transport {
 public:
  /// Sets the local node's name and the transport. Call it before any other function.
  void open(std::string node, std::unique_ptr<peer_transport> port) {
    node_ = std::move(node);
    port_ = std::move(port);
  }
  peer_transport& port() const noexcept { return *port_; }

  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) {
    unique_lock lock(mutex_);
    const auto route = routes_.find(node);
    const auto via = route == routes_.end() ? std::string() : route->second;
    lock.unlock();
    if (via.empty()) return port_->send(node, channel, std::move(message));
    return port_->send(via, relay_channel, encode(relayed_message{node_, node, channel, message}));
  }
  void set_routes(route_table routes) {
    const lock_guard lock(mutex_);
    routes_ = std::move(routes);
  }
  /// Returns the other nodes that are reachable, directly or through a relay.
  std::vector<std::string> reachable() const {
    std::vector<std::string> nodes;
    const auto all = port_->state();
    const lock_guard lock(mutex_);
    for (const auto& l : all)
      if ((l.up && l.node == l.reported_name) || routes_.contains(l.node)) nodes.push_back(l.node);
    return nodes;
  }

 private:
  std::string node_;
  mutable mutex mutex_;  // the transport thread locks it, so never call the transport under it
  route_table routes_ GUARDED_BY(mutex_);
  std::unique_ptr<peer_transport> port_;
};

}  // namespace crema::cluster
