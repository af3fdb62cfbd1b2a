// Which nodes a shard's replicas are on: rows in its state, so that every replica knows them; and what nodes tell each other of themselves.
// FROZEN: docs/formats/links.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/consensus.hpp"
#include "cluster/host/founding.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

inline bool has(const std::vector<replica_id>& some, replica_id id) { return std::find(some.begin(), some.end(), id) != some.end(); }
/// Also one that is about to leave.
inline bool is_member(const members& who, replica_id id) {
  return has(who.voters, id) || has(who.learners, id) || has(who.voters_outgoing, id) || has(who.learners_next, id);
}

struct node_row {
  replica_id replica = 0;
  std::string address;  ///< of its links, for other nodes
  friend bool operator==(const node_row&, const node_row&) = default;
};
using node_rows = std::map<std::string, node_row>;  // by the node's name

node_rows read_nodes(const storage::snapshot& state);
/// The change that puts a node's row, as an entry of the log has it.
std::string put_node(const std::string& name, const node_row& row);
/// Also that it is drained.
std::string erase_node(const std::string& name);

/// Nodes that are to be stopped: they do not lead, and are not ready for requests.
std::set<std::string> read_drained(const storage::snapshot& state);
std::string put_drained(const std::string& name, bool drained);

/// A node that wants to be a member, or to be found elsewhere, tells whoever it reaches; the leader sees to it.
struct announcement {
  std::string name;
  node_row row;
  std::uint64_t applied = 0;  ///< how far its state has come
};
std::string encode(const announcement& a);
announcement decode_announcement(std::string_view message);

/// A node without a cluster, to all others that it knows.
struct founding_message {
  std::string name;
  node_row row;
  founder_word word;  ///< knows nobody, not even itself: it is in a cluster, which the receiver is to join
};
std::string encode(const founding_message& m);
founding_message decode_founding(std::string_view message);

/// The leader to a replica that is to begin anew, under another id.
struct renewal {
  enum class reason : std::uint8_t {
    differs,  ///< its data are not those of the majority
    removed,  ///< its node is not in the cluster any more
    moved     ///< another node has a replica in its place
  };          // FROZEN
  replica_id who = 0;
  reason why = reason::differs;
};
std::string encode(const renewal& r);
renewal decode_renewal(std::string_view message);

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
std::string encode(const shard_news& n);
shard_news decode_news(std::string_view message);

/// A message of Raft's, with who sends it: a replica that begins knows nobody.
struct envelope {
  node_row from;
  std::uint64_t snapshot = 0;  ///< message::snapshot
  std::string_view payload;
};
std::string encode(const envelope& e);
envelope decode_envelope(std::string_view message);

}  // namespace crema::cluster
