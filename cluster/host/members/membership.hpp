// Cluster membership and replica placement: joining and leaving, and eligibility for leadership.
//
// Part of shard_machine.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/placement.hpp>
#include <crema/result.hpp>
#include "cluster/host/host_messages.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

node_rows read_nodes(const storage::snapshot& state);
inline node_rows read_nodes(const replica& r) { return read_nodes(*r.state().read()); }
/// The write set that stores a node's row.
std::string put_node(const std::string& name, const node_row& row);
/// Also erases the node's drained mark.
std::string erase_node(const std::string& name);

/// Nodes that are to be stopped: they do not lead, and are not ready for requests.
std::set<std::string> read_drained(const storage::snapshot& state);
std::string put_drained(const std::string& name, bool drained);

/// The node that an operator has chosen to lead; empty: none.
std::string read_chosen_leader(const storage::snapshot& state);
std::string put_chosen_leader(const std::string& name);

/// How many voters a new cluster waits for before it takes requests. Nothing: it has had them.
std::optional<std::uint64_t> read_first_voters(const storage::snapshot& state);
std::string put_first_voters(std::optional<std::uint64_t> count);

/// The added microservice that has claimed a spare shard; empty: none.
std::string claimant_among(const node_rows& nodes);

/// Assigns a shard's replicas and leader to nodes. Deterministic: the same nodes and voters always give the same placement.
struct replica_placement {
  shard_id shard = 0;
  std::uint32_t replicas = 0;               ///< 0: each node has one
  std::string microservice = {};            ///< set: only nodes that run it have one
  bool one_per_microservice = false;        ///< so that the loss of any microservice costs one vote. The gateways count as one
  bool is_spare = false;                    ///< from the first start. `microservice` is then the added one, if this node knows of it
  std::vector<std::string> permanent = {};  ///< the addresses of the nodes that stay, if the other nodes leave when they stop

  /// The placement once a node of an added microservice has claimed a spare shard. So nodes that were set up before need no restart.
  replica_placement as_claimed(const node_rows& nodes) const;
  bool admits(const node_row& node) const noexcept { return microservice.empty() || node.microservice == microservice; }
  /// Returns the preferred leader first. Nodes form a ring, sorted by name, and each shard starts one node further. A drained node gets a
  /// replica only if there are too few others. A microservice gets an odd number of replicas, unless `replicas` is what limits their number
  /// (ADR 175). `who`: the present members, since a single replica stays where it is.
  std::vector<std::string> among(const node_rows& nodes, const std::set<std::string>& drained, const members& who = {}) const;
};

/// The leader changes the membership, one step at a time.
///
/// A joining node announces itself until it is a member: first a learner, then a voter once it has caught up. A node that lost its disk or
/// was removed rejoins with a new id, which replaces the old one. The old id never votes again.
///
/// With fewer replicas than nodes, only the nodes in the placement become members. When a replica moves, the new one becomes a voter before
/// the old one is removed. A microservice gains voters in pairs, so that it never depends on a node that was just added.
class membership {
 public:
  using time = std::chrono::steady_clock::time_point;
  using answer = std::function<void(std::optional<rejection>)>;

  explicit membership(replica_placement placement = {}) : placement_(placement) {}

  /// A message came from this replica.
  void hear(replica_id id, time now) { heard_[id] = now; }

  // Leader only:
  /// False: as far as this leader knows, the replica was a member, and is none any more.
  [[nodiscard]] bool consider(replica& leader, const announcement& a, time now);
  void remove(replica& leader, const std::string& name, time now, const answer& done) const;
  /// Takes the next step for a node that asks to be removed: its replica goes first, and then its row. It stays a voter if the `reachable`
  /// nodes would be no majority without it.
  static void let_leave(replica& leader, const announcement& a, const std::vector<std::string>& reachable);
  /// Removes a node that has been silent for `after`, unless its address is in `keep`. Call periodically on every replica:
  /// followers measure silence by the recent `reports`, so that a new leader does not start over.
  void remove_silent(replica& here, const std::map<std::string, node_report>& reports, const std::vector<std::string>& keep,
                     time::duration after, time now);
  /// Removes one replica that is lost, or outside the placement and no longer needed. Call periodically on every replica.
  void retire_replica(replica& here, time now) const;
  static void choose_leader(replica& leader, const std::string& name, const answer& done);
  /// If the node is the chosen leader.
  static void revoke_choice(replica& leader, const std::string& name);
  /// Either way, the node is no longer the chosen leader.
  static void drain(replica& leader, const std::string& name, bool drained, const answer& done);
  /// The named node's replica, if it is a valid transfer target: a voter that was seen recently.
  result<replica_id> transfer_target(const replica& leader, const std::string& name, time now) const;

 private:
  std::vector<replica_id> placed(const replica& leader) const;
  bool is_running(replica_id id, time now) const;
  void add_or_promote(replica& leader, const announcement& a, const node_rows& rows, time now);
  bool gains_voters_in_pairs(const replica& leader, std::size_t voters) const;

  const replica_placement placement_;
  std::map<replica_id, time> heard_;
  std::map<replica_id, time> silent_since_;
  std::pair<replica_id, time> unpaired_{};  // a learner that waits for a second learner, and when it last said that it has caught up
  time checked_at_{};
};

}  // namespace crema::cluster
