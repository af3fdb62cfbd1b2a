// The messages between the hosts of a shard, and their channels. FROZEN: docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cluster/byte_layout.hpp"
#include "cluster/consensus.hpp"
#include "cluster/host/state/state_comparison.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

enum host_channel : std::uint32_t {
  raft_channel,
  raft_with_state_channel,
  membership_channel,
  bootstrap_channel,
  report_channel,
  reset_channel,
  metadata_channel,
  relay_channel,
  probe_channel,
  probe_reply_channel,
  node_health_channel,
  repair_channel,
  // The request layer has three channels, so that large messages do not delay small messages; see channel_of().
  request_channel,
  bulk_request_channel,
  shard_request_channel,
};

inline void log_undecodable(const std::string& node, const decode_error& e) {
  telemetry::log(telemetry::level::warn, "cannot decode a message from another node", {{"node", node}, {"why", e.what()}});
}

/// A node's replica id and address. Also stored in the state, so that every replica knows it (membership.hpp).
struct node_row {
  replica_id replica = 0;
  std::string address;  ///< the address at which the node accepts peer connections
  /// The microservice that the node runs, identified by the name under which its first bounded context is stored. Empty if the node runs no
  /// microservice (a gateway), or if the system is not split into microservices.
  std::string microservice = {};
  /// A shard can be reserved for a microservice that is added later. True if this is such a shard, and the node runs the microservice that
  /// was added to take it over.
  bool claims_shard = false;
  friend bool operator==(const node_row&, const node_row&) = default;
};
using node_rows = std::map<std::string, node_row>;  // keyed by node name
void layout(auto& io, is<node_row> auto& row) {
  io.fixed64(row.replica);
  io(row.address, row.microservice, row.claims_shard);
}

/// A node's request to be a member of a shard, which the leader handles. A node sends it when it wants to join or has a new address. A node
/// without a replica sends it regularly.
struct announcement {
  std::string name;
  node_row row;
  std::uint64_t applied = 0;  ///< the sender's applied index
  /// Whether the sender needs no replica, and already receives the leader's periodic shard metadata.
  bool has_metadata = false;
  /// Whether clients of the sender are waiting for events. If so, the leader sends the shard's metadata to the sender after each commit.
  bool is_watching = false;
  bool is_leaving = false;  ///< whether the sender is stopping, and asks to be removed
};
void layout(auto& io, is<announcement> auto& a) { io(a.name, a.row, a.applied, a.has_metadata, a.is_watching, a.is_leaving); }

/// The bootstrap status of a node that has no cluster yet.
struct bootstrap_status {
  std::set<std::string> known_nodes;  ///< the sender, and the other nodes without a cluster that it knows
  bool complete = false;              ///< whether `known_nodes` includes every node in the sender's cluster.join
  friend bool operator==(const bootstrap_status&, const bootstrap_status&) = default;
};

/// Sent by a node without a cluster to all nodes that it knows. A node that has a cluster replies with the same type of message.
struct bootstrap_message {
  std::string name;
  node_row row;
  /// If `status.known_nodes` is empty, the sender already has a cluster, which the receiver should join.
  bootstrap_status status;
  std::uint64_t cluster = 0;  ///< the id of the sender's cluster; 0 if it has none
};
void layout(auto& io, is<bootstrap_message> auto& m) { io(m.name, m.row, m.status.complete, m.status.known_nodes, m.cluster); }

/// Sent by the leader to tell a replica that its data must no longer be used.
struct replica_reset {
  enum class reason : std::uint8_t {
    differs,  ///< the replica's data differ from the majority, so it counts as damaged
    removed,  ///< the replica's node was removed from the cluster
    moved     ///< the replica has moved to another node
  };
  replica_id target = 0;
  reason why = reason::differs;
};
void layout(auto& io, is<replica_reset> auto& r) {
  io.fixed64(r.target);
  io(r.why);
}

/// Sent by the leader to a damaged replica, after a copy of the leader's state has arrived there.
struct repair_offer {
  replica_id target = 0;
  std::uint64_t index = 0;  ///< the applied index of the copy
};
void layout(auto& io, is<repair_offer> auto& o) {
  io.fixed64(o.target);
  io(o.index);
}

/// The status that each node broadcasts twice a second, so that any node can report on the whole cluster.
struct node_report {
  std::string version;
  std::uint64_t up_ms = 0;          ///< the time since the node's process started
  std::uint64_t load_permille = 0;  ///< CPU usage, in thousandths of all available cores
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t applied = 0;  ///< the node's applied index
  chunk_digest chunk;         ///< the digest of the latest chunk of the state that the node has hashed
  replica_id damaged = 0;     ///< the id of the node's replica if that replica needs a repair; otherwise 0
  /// A digest of the node's system definition (storage::declaration_digest()); 0 if the node is about to stop.
  std::uint64_t declaration = 0;
  std::set<std::string> reachable_peers = {};  ///< the nodes to which this node has a direct connection
  /// The number of the latest completed purge of erased data from disk; see storage::store_usage.
  std::uint64_t purged = 0;
  std::string time_zone_rules = {};  ///< the version of the node's time zone rules; empty if unknown
  bool is_unconfirmed = false;       ///< the other shards have not confirmed yet that the shard's data are current
};
void layout(auto& io, is<node_report> auto& r) {
  io(r.version, r.up_ms, r.load_permille, r.disk_free_bytes, r.applied, r.chunk.number);
  io.fixed64(r.chunk.digest);
  io(r.damaged, r.declaration, r.reachable_peers, r.purged, r.time_zone_rules, r.is_unconfirmed);
}

/// A summary of a shard, such as its leader, its members and its log position. The leader sends it to the nodes that have no replica of the
/// shard, because they cannot read this information locally.
struct shard_metadata {
  std::uint64_t cluster = 0, term = 0, applied = 0;
  std::uint64_t next_sequence = 0;  ///< the sequence that the journal's next record will get
  replica_id leader = 0;
  std::string timeline;
  members configuration;  ///< voters and learners
  node_rows nodes;
  std::set<std::string> drained;
  /// The number of replicas in the leader's settings. Other nodes may have a different number during a rolling change of cluster.replicas.
  std::uint32_t replicas = 0;
};
inline void layout_nodes(encoder& io, const shard_metadata& n) {
  io(n.nodes.size());
  for (const auto& [name, row] : n.nodes) io(name, row, n.drained.contains(name));
}
inline void layout_nodes(decoder& io, shard_metadata& n) {
  for (auto left = io.in.varint(); left > 0; --left) {
    const auto name = io.read<std::string>();
    io(n.nodes[name]);
    if (io.read<bool>()) n.drained.insert(name);
  }
}
void layout(auto& io, is<shard_metadata> auto& n) {
  io(n.cluster, n.term, n.applied, n.next_sequence, n.leader, n.timeline);
  io.fixed64(n.configuration.voters);
  io.fixed64(n.configuration.learners);
  layout_nodes(io, n);
  io(n.replicas);
}

/// Sent by the leader to a candidate for a leadership transfer.
struct transfer_probe {
  std::uint64_t term = 0, number = 0;
  std::uint64_t applied = 0;  ///< the receiver accepts once it has applied this index
};
void layout(auto& io, is<transfer_probe> auto& p) { io(p.term, p.number, p.applied); }

struct probe_reply {
  replica_id from = 0;
  std::uint64_t term = 0, probe = 0;
  bool accepts = false;
};
void layout(auto& io, is<probe_reply> auto& a) {
  io.fixed64(a.from);
  io(a.term, a.probe, a.accepts);
}

/// Wraps a message that is relayed through a third node, because the direct connection is down.
struct relayed_message {
  std::string from, to;
  std::uint32_t channel = 0;
  std::string_view payload;
};
void layout(auto& io, is<relayed_message> auto& m) {
  io(m.from, m.to, m.channel);
  io.rest(m.payload);
}

/// A Raft message together with its sender's id and address. A new replica needs them to reply, because it does not know its peers yet.
struct envelope {
  node_row from;
  std::uint64_t snapshot = 0;  ///< the index of the offered snapshot, or 0; see message::snapshot
  std::string_view payload;
};
void layout(auto& io, is<envelope> auto& e) {
  io(e.from, e.snapshot);
  io.rest(e.payload);
}

}  // namespace crema::cluster
