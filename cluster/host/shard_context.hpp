// What the parts of a shard's state machine work on: the replica, the other nodes, the time of the step, and the status to publish.
//
// It decides nothing, and knows none of the parts. Each part keeps its own state, and names the other parts that it uses in its
// constructor.
#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>

#include "cluster/fitness/fitness_monitor.hpp"
#include "cluster/host/members/peer_table.hpp"
#include "cluster/host/replication/replica_slot.hpp"
#include "cluster/host/shard_input.hpp"
#include "cluster/host/shard_status.hpp"

namespace crema::cluster {

/// The unit of Raft's timers.
inline constexpr std::chrono::milliseconds tick_interval{50};

/// How a shard's state machine acts on the rest of the node.
struct shard_ports {
  routed_transport& peer_connections;
  const actors::request_endpoint& requests;
  read_access& readers;
  fitness_monitor& fitness;
  storage::commit_order& commits;        ///< of the actors: they come back as proposals
  std::function<void(input::any)> post;  ///< for a later step; called on any thread
  storage::waker wake;                   ///< for a step without an input
  std::function<void(const shard_status&)> publish;
  std::function<void()> tick_facade;                     ///< and the request layer
  std::function<void(const std::string& node)> on_loss;  ///< messages to this node may be lost
  std::function<resource_usage()> usage;
};

class shard_context {
 public:
  /// Opens the replica, or makes it. Throws storage_error, std::invalid_argument.
  shard_context(const host_settings& of_shard, const shard_ports& to_node, replica_dependencies parts);

  const host_settings& settings;
  const shard_ports& ports;
  read_access& readers = ports.readers;
  fitness_monitor::replica_signs& signs = ports.fitness.signs_of(settings.placement.shard);
  replica_slot replica;
  peer_table peers{settings, ports.peer_connections};
  membership members{settings.placement};
  instant now;  ///< of the present step

  /// Of the local replica, even if it is empty.
  consensus_status raft() const { return replica->agreement().status(); }
  /// Returns false if the message was dropped.
  bool send(const std::string& node, host_channel channel, std::string message) const {
    return ports.peer_connections.send(node, channel, std::move(message));
  }
  /// This node's row, as the shard should store it.
  node_row own_row() const;
  /// Empty: no leader is known, or it is this node.
  const std::string& leader_name() const;
  /// Whether this is the shard of an added microservice, and a node of another microservice still has a replica of it.
  bool awaits_handover() const;

  const shard_status& status() const noexcept { return status_; }
  const cluster_view& view() const noexcept { return status_.view; }
  /// The status, for a change. The next publication then copies all of it.
  shard_status& revise() noexcept {
    ++status_.revision;
    return status_;
  }
  /// Takes the log's position and the members from the replica, or else from the leader's metadata.
  void follow_log();
  void set_leadership(leadership_state lead);
  void set_takes_requests(bool yes) noexcept { status_.takes_requests = yes; }

 private:
  shard_status status_;
};

}  // namespace crema::cluster
