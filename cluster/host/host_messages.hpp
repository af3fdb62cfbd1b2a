// The messages between the hosts of a shard, and their channels. FROZEN: docs/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cluster/byte_layout.hpp"
#include "cluster/consensus.hpp"
#include "cluster/host/repair/state_comparison.hpp"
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
  fitness_channel,
  repair_channel,
  // The request layer has three, so that large messages do not delay small ones: see channel_of().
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
  std::string address;            ///< for peer connections
  std::string microservice = {};  ///< the stored name of the one that it runs; empty: none, or the system is not split
  bool claims_shard = false;      ///< the shard is a spare one, and that microservice was added to take it
  friend bool operator==(const node_row&, const node_row&) = default;
};
using node_rows = std::map<std::string, node_row>;  // by the node's name
void layout(auto& io, is<node_row> auto& row) {
  io.fixed64(row.replica);
  io(row.address, row.microservice, row.claims_shard);
}

/// Broadcast by a node that wants to join or has a new address, and sent regularly by one without a replica. The leader acts on it.
struct announcement {
  std::string name;
  node_row row;
  std::uint64_t applied = 0;  ///< its applied index
  bool has_metadata = false;  ///< it needs no replica, and gets the leader's periodic shard metadata
  bool is_watching = false;   ///< it has readers who wait for events, so it wants the metadata after each commit
  bool is_leaving = false;    ///< it stops, and asks to be removed
};
void layout(auto& io, is<announcement> auto& a) { io(a.name, a.row, a.applied, a.has_metadata, a.is_watching, a.is_leaving); }

/// The bootstrap status of a node that has no cluster yet.
struct bootstrap_status {
  std::set<std::string> knows;  ///< nodes without one, and itself
  bool complete = false;        ///< every node that its settings name is among them
  friend bool operator==(const bootstrap_status&, const bootstrap_status&) = default;
};

/// A node without a cluster, to all others that it knows.
struct bootstrap_message {
  std::string name;
  node_row row;
  bootstrap_status word;      ///< an empty `knows`: the sender is in a cluster, which the receiver should join
  std::uint64_t cluster = 0;  ///< the id of that cluster
};
void layout(auto& io, is<bootstrap_message> auto& m) { io(m.name, m.row, m.word.complete, m.word.knows, m.cluster); }

/// Sent by the leader to a replica whose data do not count.
struct replica_reset {
  enum class reason : std::uint8_t {
    differs,  ///< its data are not those of the majority; it counts as damaged
    removed,  ///< its node is not in the cluster any more
    moved     ///< another node has a replica in its place
  };
  replica_id who = 0;
  reason why = reason::differs;
};
void layout(auto& io, is<replica_reset> auto& r) {
  io.fixed64(r.who);
  io(r.why);
}

/// Follows the copy of the state that the leader has sent to a damaged replica.
struct repair_offer {
  replica_id who = 0;
  std::uint64_t index = 0;  ///< of the copy
};
void layout(auto& io, is<repair_offer> auto& o) {
  io.fixed64(o.who);
  io(o.index);
}

/// The status that each node broadcasts twice a second, so that any node can report on the whole cluster.
struct node_report {
  std::string version;
  std::uint64_t up_ms = 0;          ///< since its process began
  std::uint64_t load_permille = 0;  ///< of all its processors' time
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t applied = 0;                   ///< its applied index
  chunk_digest piece;                          ///< the latest one
  replica_id damaged = 0;                      ///< its replica, if that must be rebuilt
  std::uint64_t declaration = 0;               ///< storage::declaration_digest(); 0: the node is about to stop
  std::set<std::string> reachable_peers = {};  ///< the nodes that it is connected to
  std::uint64_t purged = 0;                    ///< as in storage::store_usage
  std::string time_zone_rules = {};            ///< their version; empty: unknown
};
void layout(auto& io, is<node_report> auto& r) {
  io(r.version, r.up_ms, r.load_permille, r.disk_free_bytes, r.applied, r.piece.number);
  io.fixed64(r.piece.digest);
  io(r.damaged, r.declaration, r.reachable_peers, r.purged, r.time_zone_rules);
}

/// Shard metadata, which the leader sends to nodes without a replica of the shard.
struct shard_metadata {
  std::uint64_t cluster = 0, term = 0, applied = 0;
  std::uint64_t next_sequence = 0;  ///< of the journal
  replica_id leader = 0;
  std::string history;
  members who;  ///< voters and learners
  node_rows nodes;
  std::set<std::string> drained;
  std::uint32_t replicas = 0;  ///< that the leader wants. Nodes differ in that while the setting is changed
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
  io(n.cluster, n.term, n.applied, n.next_sequence, n.leader, n.history);
  io.fixed64(n.who.voters);
  io.fixed64(n.who.learners);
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

/// Any message, on its way through a third node.
struct relayed_message {
  std::string from, to;
  std::uint32_t channel = 0;
  std::string_view payload;
};
void layout(auto& io, is<relayed_message> auto& m) {
  io(m.from, m.to, m.channel);
  io.rest(m.payload);
}

/// A Raft message with its sender, because a new replica does not know its peers yet.
struct envelope {
  node_row from;
  std::uint64_t snapshot = 0;  ///< message::snapshot
  std::string_view payload;
};
void layout(auto& io, is<envelope> auto& e) {
  io(e.from, e.snapshot);
  io.rest(e.payload);
}

}  // namespace crema::cluster
