// What the hosts of a shard tell each other, and on which channels of their links. FROZEN: docs/formats/links.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/telemetry/log.hpp"
#include "cluster/byte_layout.hpp"
#include "cluster/consensus.hpp"
#include "cluster/host/state_comparison.hpp"

namespace crema::cluster {

enum host_channel : std::uint32_t {
  raft_channel,
  raft_with_state_channel,
  desk_channel,
  membership_channel,
  request_channel,
  founding_channel,
  report_channel,
  fault_channel,
  renewal_channel,
  shard_message_channel,
  read_channel,
  news_channel,
  reader_channel,
  relay_channel,
  probe_channel,
  probe_answer_channel
};

inline void log_undecodable(const std::string& node, const decode_error& e) {
  telemetry::log(telemetry::level::warn, "cannot decode a message from another node", {{"node", node}, {"why", e.what()}});
}

/// Which replica a node has, and where it is. Also a row of the state, so that every replica knows it (membership.hpp).
struct node_row {
  replica_id replica = 0;
  std::string address;  ///< of its links, for other nodes
  friend bool operator==(const node_row&, const node_row&) = default;
};
using node_rows = std::map<std::string, node_row>;  // by the node's name
void layout(auto& io, is<node_row> auto& row) {
  io.fixed64(row.replica);
  io(row.address);
}

/// A node that wants to be a member, or to be found elsewhere, tells all that it reaches; the leader sees to it.
struct announcement {
  std::string name;
  node_row row;
  std::uint64_t applied = 0;  ///< how far its state has come
};
void layout(auto& io, is<announcement> auto& a) { io(a.name, a.row, a.applied); }

/// What a node without a cluster tells the others.
struct founder_word {
  std::set<std::string> knows;  ///< nodes without one, and itself
  bool complete = false;        ///< every node that its settings name is among them
  friend bool operator==(const founder_word&, const founder_word&) = default;
};

/// A node without a cluster, to all others that it knows.
struct founding_message {
  std::string name;
  node_row row;
  founder_word word;  ///< knows nobody, not even itself: it is in a cluster, which the receiver is to join
};
void layout(auto& io, is<founding_message> auto& m) { io(m.name, m.row, m.word.complete, m.word.knows); }

/// The leader to a replica that is to begin anew, under another id.
struct renewal {
  enum class reason : std::uint8_t {
    differs,  ///< its data are not those of the majority
    removed,  ///< its node is not in the cluster any more
    moved     ///< another node has a replica in its place
  };
  replica_id who = 0;
  reason why = reason::differs;
};
void layout(auto& io, is<renewal> auto& r) {
  io.fixed64(r.who);
  if (io.has_more()) io(r.why);
}

/// What each node tells all others of itself, twice a second, so that any of them can show the whole cluster.
struct node_report {
  std::string version;
  std::uint64_t up_ms = 0;          ///< since its process began
  std::uint64_t load_permille = 0;  ///< of all its processors' time
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t applied = 0;           ///< how far its state has come
  piece_digest piece;                  ///< the latest one
  bool has_room = true;                ///< for changes
  std::uint64_t declaration = 0;       ///< storage::declaration_digest(); 0: the node is about to stop
  std::set<std::string> reaches = {};  ///< the nodes to which its link is up
};
void layout(auto& io, is<node_report> auto& r) {
  io(r.version, r.up_ms, r.load_permille, r.disk_free_bytes, r.applied, r.piece.number);
  io.fixed64(r.piece.digest);
  io(r.has_room, r.declaration, r.reaches);
}

/// A leader to the nodes that have no replica of its shard: what they would know by one.
struct shard_news {
  std::uint64_t cluster = 0, term = 0, applied = 0;
  std::uint64_t next_sequence = 0;  ///< of the journal
  replica_id leader = 0;
  std::string history;
  members who;  ///< voters and learners
  node_rows nodes;
  std::set<std::string> drained;
  std::uint32_t replicas = 0;  ///< that the leader wants. Nodes differ in that while the setting is changed
};
inline void layout_nodes(encoder& io, const shard_news& n) {
  io(n.nodes.size());
  for (const auto& [name, row] : n.nodes) io(name, row, n.drained.contains(name));
}
inline void layout_nodes(decoder& io, shard_news& n) {
  for (auto left = io.in.varint(); left > 0; --left) {
    const auto name = io.read<std::string>();
    io(n.nodes[name]);
    if (io.read<bool>()) n.drained.insert(name);
  }
}
void layout(auto& io, is<shard_news> auto& n) {
  io(n.cluster, n.term, n.applied, n.next_sequence, n.leader, n.history);
  io.fixed64(n.who.voters);
  io.fixed64(n.who.learners);
  layout_nodes(io, n);
  io(n.replicas);
}

/// A leader to a node that might take over.
struct lead_probe {
  std::uint64_t term = 0, number = 0;
  std::uint64_t applied = 0;  ///< the receiver accepts once its state has come so far
};
void layout(auto& io, is<lead_probe> auto& p) { io(p.term, p.number, p.applied); }

struct probe_answer {
  replica_id from = 0;
  std::uint64_t term = 0, probe = 0;
  bool accepts = false;
};
void layout(auto& io, is<probe_answer> auto& a) {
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

/// A message of Raft's, with its sender: a replica that begins knows nobody.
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
