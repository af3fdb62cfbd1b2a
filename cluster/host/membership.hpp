// Which nodes are in a cluster, and which have a shard's replicas: how it begins, which join and leave, and which can lead.
//
// Part of shard_machine.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include <crema/result.hpp>
#include "cluster/host/host_messages.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

node_rows read_nodes(const storage::snapshot& state);
inline node_rows read_nodes(const replica& r) { return read_nodes(*r.state().read()); }
/// The change that puts a node's row, as an entry of the log has it.
std::string put_node(const std::string& name, const node_row& row);
/// Also that it is drained.
std::string erase_node(const std::string& name);

/// Nodes that are to be stopped: they do not lead, and are not ready for requests.
std::set<std::string> read_drained(const storage::snapshot& state);
std::string put_drained(const std::string& name, bool drained);

/// How many voters a new cluster waits for before it takes requests. Nothing: it has had them.
std::optional<std::uint64_t> read_first_voters(const storage::snapshot& state);
std::string put_first_voters(std::optional<std::uint64_t> count);

/// Which nodes have a shard's replicas, and which of them leads it. Pure: all that know the same nodes come to the same places.
struct replica_placement {
  shard_id shard = 0;
  std::uint32_t replicas = 0;  ///< 0: each node has one

  /// The one that is to lead comes first. The nodes stand in a ring, by their names, and each shard begins one further. A node that is
  /// drained has a replica only where the others are too few.
  std::vector<std::string> among(const node_rows& nodes, const std::set<std::string>& drained) const;
};

/// Which node begins a cluster that is not there yet, so that only one does, however often and in whatever order they are started.
///
/// Problem: a node with an empty directory cannot tell whether its cluster has never begun, or has lost only this one's disk. Solution: it
/// waits until every node that its settings name is there and has no cluster either, and until all of them know of the same nodes and can
/// say the same. Then the one whose name comes first begins. As soon as any node has a cluster, all others join that.
class founding {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `addresses`: of the nodes that the settings name; this one may be among them.
  founding(std::string node, const std::vector<std::string>& addresses);

  /// A node answered at this address.
  void meet(const std::string& address, const std::string& node);
  void hear(const std::string& node, founder_word word, time now) { words_[node] = {std::move(word), now}; }

  founder_word word(time now) const;
  /// This node begins the cluster, now.
  bool is_founder(time now) const;
  /// Addresses where nobody without a cluster was heard of lately.
  std::vector<std::string> silent(time now) const;

 private:
  struct heard {
    founder_word word;
    time at;
  };
  bool is_there(const std::string& node, time now) const;

  const std::string node_;
  std::map<std::string, std::string> named_;  // address → node, or empty: not met yet
  std::map<std::string, heard> words_;
};

/// The members of the cluster: changed one step at a time, by the replica that leads.
///
/// A node that wants to be a member says so again and again, until it is one: first a learner, then, once it has caught up, a voter. One
/// that lost its disk comes back under a new id, and takes the place of the old one. So does one that was removed: its old id never votes
/// again.
///
/// With fewer replicas than nodes, only those become members that the placement names. A replica moves in two steps: the new one votes
/// before the old one goes.
class membership {
 public:
  using time = std::chrono::steady_clock::time_point;
  using answer = std::function<void(std::optional<rejection>)>;

  explicit membership(replica_placement placement = {}) : placement_(placement) {}

  /// A message came from this replica.
  void hear(replica_id id, time now) { heard_[id] = now; }
  /// Whether a node's disk has room for changes, as it says itself.
  void note_room(const std::string& node, bool has_room);

  // Of the replica that leads:
  /// False: as far as this leader knows, the replica was a member, and is none any more.
  [[nodiscard]] bool consider(replica& leader, const announcement& a, time now);
  void remove(replica& leader, const std::string& name, time now, const answer& done) const;
  /// One that is silent for so long, and listens at none of the addresses to `keep`. Call this regularly, on every replica.
  void remove_silent(replica& here, const std::vector<std::string>& keep, time::duration after, time now);
  /// Takes out one replica that is not where the placement wants it, and is not needed any more. Call this regularly, on every replica.
  void retire_replica(replica& here, time now) const;
  static void drain(replica& leader, const std::string& name, bool drained, const answer& done);
  /// The replica on this node, if it may be asked to lead: it votes, was heard lately, and has room for changes.
  result<replica_id> heir(const replica& leader, const std::string& name, time now) const;

 private:
  void warn_of_namesake(const announcement& a, time other_heard, time now);
  std::vector<replica_id> placed(const replica& leader) const;
  bool is_running(replica_id id, time now) const;
  static void add_or_promote(replica& leader, const announcement& a, const node_rows& rows);

  const replica_placement placement_;
  std::map<replica_id, time> heard_;
  std::set<std::string> without_room_;
  std::map<replica_id, time> asked_;  ///< first, for the name of another one that runs
  time warns_at_{};
  std::optional<time> listens_since_;  ///< without a pause, as leader: followers hear from that only
  time looked_at_{};
};

}  // namespace crema::cluster
