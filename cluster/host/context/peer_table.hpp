// One shard's table of the other nodes: their names, addresses and latest reports, and the relays through which disconnected nodes are
// reached.
//
// Part of shard_machine.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/host/context/host_settings.hpp"
#include "cluster/host/context/routed_transport.hpp"

namespace crema::cluster {

class peer_table {
 public:
  peer_table(const host_settings& settings, routed_transport& peer_connections)
      : settings_(settings), peer_connections_(peer_connections) {}

  /// Dials the addresses of cluster.join. The peer transport must be open.
  void start();
  const std::string& own_address() const noexcept { return own_address_; }
  /// Whether cluster.join lists only this node's own addresses. With an empty directory, such a node bootstraps at once. So it must never
  /// belong to a cluster of several nodes: after losing its disk, it would create a second cluster.
  bool joins_only_itself() const;

  void learn(const std::string& name, const node_row& row);
  void forget(const std::string& name);
  /// Returns the name of the node that has this replica, or an empty string if the replica is unknown.
  const std::string& name_of(replica_id id) const;
  std::vector<replica_id> replicas_of(const std::string& name) const;
  /// Returns the state of the peer connections. Also records each address at which this node has connected to itself.
  std::vector<peer_status> poll_connections();
  /// Closes connections to addresses that belong to this node, or to a node that is already connected by name.
  void drop_aliases();

  void send_to_nodes(host_channel channel, const std::string& message);
  /// Sends the message to every peer of the transport. Unlike send_to_nodes(), this includes the addresses in cluster.join whose nodes are
  /// not known by name yet.
  void send_to_all_peers(host_channel channel, const std::string& message);

  void record_report(const std::string& node, node_report report, instant now) { reports_[node] = {std::move(report), now}; }
  /// The reports of recently seen nodes.
  std::map<std::string, node_report> reports(instant now) const;
  /// Returns the digest of the system definition that the node runs, from the node's latest report, or nullopt if the node has not reported
  /// yet.
  std::optional<std::uint64_t> declaration_of(const std::string& node) const;

  /// Chooses a relay for each disconnected node. Returns the nodes that no longer use their previous relay, because messages to those nodes
  /// may have been lost.
  std::vector<std::string> update_routes(instant now);
  const route_table& routes() const noexcept { return routes_; }

 private:
  struct received_report {
    node_report report;
    instant at;
  };

  const host_settings& settings_;
  routed_transport& peer_connections_;
  std::string own_address_;
  std::set<std::string> own_addresses_;
  std::map<replica_id, std::string> names_;
  std::map<std::string, std::string> addresses_;  // keyed by node name
  std::map<std::string, received_report> reports_;
  route_table routes_;
};

}  // namespace crema::cluster
