// The other nodes as one shard knows them: their names, addresses and latest reports, and which of them relays to which.
//
// Part of shard_machine.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/host/host_settings.hpp"
#include "cluster/host/replication/routed_transport.hpp"

namespace crema::cluster {

class peer_table {
 public:
  peer_table(const host_settings& settings, routed_transport& peer_connections)
      : settings_(settings), peer_connections_(peer_connections) {}

  /// Dials the addresses of cluster.join. The peer transport must be open.
  void start();
  const std::string& own_address() const noexcept { return own_address_; }
  /// With an empty directory, such a node bootstraps at once. So it must never be one of several: it would create a second cluster.
  bool joins_only_itself() const;

  void learn(const std::string& name, const node_row& row);
  void forget(const std::string& name);
  /// Empty: it is not known.
  const std::string& name_of(replica_id id) const;
  std::vector<replica_id> replicas_of(const std::string& name) const;
  /// The state of the peer connections. Notes the addresses at which this node has reached itself.
  std::vector<peer_status> poll_connections();
  /// Closes connections to addresses that belong to this node, or to a node that is already connected by name.
  void drop_aliases();

  void send_to_nodes(host_channel channel, const std::string& message);
  /// Also to the addresses of cluster.join.
  void send_to_all_peers(host_channel channel, const std::string& message);

  void take_report(const std::string& node, node_report report, instant now) { reports_[node] = {std::move(report), now}; }
  /// The reports of recently seen nodes.
  std::map<std::string, node_report> reports(instant now) const;
  /// Nothing: the node has not reported yet.
  std::optional<std::uint64_t> declaration_of(const std::string& node) const;

  /// Returns the nodes whose relay was lost, perhaps with messages.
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
  std::map<std::string, std::string> addresses_;  // by name
  std::map<std::string, received_report> reports_;
  route_table routes_;
};

}  // namespace crema::cluster
