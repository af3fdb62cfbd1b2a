// The data that all parts of shard_machine share: the replica, the other nodes, the time of the current step, and the status to publish.
//
// The context makes no decisions, and knows none of the parts. Each part keeps its own state, and receives the other parts that it uses as
// constructor arguments. Only the event loop of shard_machine uses the context.
#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/health/node_health_monitor.hpp"
#include "cluster/host/context/peer_table.hpp"
#include "cluster/host/context/replica_slot.hpp"
#include "cluster/host/context/shard_input.hpp"
#include "cluster/host/context/shard_status.hpp"

namespace crema::cluster {

/// The unit of Raft's timers.
inline constexpr std::chrono::milliseconds tick_interval{50};

/// How a shard's state machine acts on the rest of the node.
struct shard_ports {
  routed_transport& peer_connections;
  const actors::request_endpoint& requests;
  read_access& readers;
  node_health_monitor& node_health;
  /// The replica's store passes the actors' commits to this port. commit_proposer implements it by sending each commit to the state
  /// machine, which proposes it to Raft.
  storage::commit_order& commits;
  std::function<void(input::any)> post;  ///< queues an input for a later step; any thread may call it
  storage::waker wake;                   ///< requests a step without an input
  std::function<void(const shard_status&)> publish;
  std::function<void()> tick_facade;                     ///< ticks the facade and the request layer
  std::function<void(const std::string& node)> on_loss;  ///< reports that messages to `node` may have been lost
  std::function<resource_usage()> usage;
};

class shard_context {
 public:
  /// Opens the replica, or creates it if the directory has none. Throws storage_error or std::invalid_argument.
  shard_context(const host_settings& of_shard, const shard_ports& to_node, replica_dependencies parts);

  const host_settings& settings;
  const shard_ports& ports;
  read_access& readers = ports.readers;
  node_health_monitor::replica_state_flags& flags = ports.node_health.flags_of(settings.placement.shard);
  replica_slot replica;
  peer_table peers{settings, ports.peer_connections};
  membership members{settings.placement};
  instant now;  ///< the time of the current step

  /// Raft's status on the local replica, even if that replica is empty. Unlike replica_slot::status(), it ignores the leader's metadata.
  consensus_status raft() const { return replica->raft().status(); }
  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) const {
    return ports.peer_connections.send(node, channel, std::move(message));
  }
  /// This node's entry in the shard's member list, as it should be stored.
  node_row own_row() const;
  /// The name of the leader's node. Empty if no leader is known, or if this node is the leader.
  const std::string& leader_name() const;
  /// Whether this shard is still moving to a newly added microservice: no node of that microservice has claimed the shard, or a node of
  /// another microservice still has a replica.
  bool awaits_handover() const;

  const shard_status& status() const noexcept { return status_; }
  const cluster_view& view() const noexcept { return status_.view; }
  /// Returns the status for modification. This increments its revision, so the next publication copies the whole status.
  shard_status& revise() noexcept {
    ++status_.revision;
    return status_;
  }
  /// Updates the log position and the members in the status: from the leader's metadata if this node has no replica, and otherwise from the
  /// replica.
  void follow_log();
  void set_leadership(leadership_state lead);
  void set_takes_requests(bool yes) noexcept { status_.takes_requests = yes; }

 private:
  shard_status status_;
};

}  // namespace crema::cluster
