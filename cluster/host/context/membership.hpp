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
#include "cluster/host/context/host_messages.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

/// Reads the list of member nodes, with each node's replica id and address, from the shard's replicated state.
node_rows read_nodes(const storage::snapshot& state);
inline node_rows read_nodes(const replica& r) { return read_nodes(*r.state().read()); }
/// Returns the write set that stores a node's entry in the member list.
std::string put_node(const std::string& name, const node_row& row);
/// Returns the write set that erases a node from the member list, and clears its mark as drained.
std::string erase_node(const std::string& name);

/// Reads the drained nodes. An operator drains a node before stopping it. A drained node gives up leadership and reports that it is not
/// ready.
std::set<std::string> read_drained(const storage::snapshot& state);
std::string put_drained(const std::string& name, bool drained);

/// Reads the name of the node that an operator has chosen as the leader, or an empty string if there is no such choice.
std::string read_chosen_leader(const storage::snapshot& state);
std::string put_chosen_leader(const std::string& name);

/// Reads how many voters a new shard waits for before it accepts requests. Returns nullopt once the shard has reached that number.
std::optional<std::uint64_t> read_first_voters(const storage::snapshot& state);
std::string put_first_voters(std::optional<std::uint64_t> count);

/// A shard can be reserved for a microservice that is added later. Returns the microservice that has claimed the shard, or an empty string
/// if no microservice has claimed it.
std::string claimant_among(const node_rows& nodes);

/// Assigns a shard's replicas and leader to nodes. Deterministic: the same nodes and voters always give the same placement.
struct replica_placement {
  shard_id shard = 0;
  std::uint32_t replicas = 0;     ///< the number of replicas; 0 means one on each node
  std::string microservice = {};  ///< if not empty, only nodes that run this microservice get a replica
  /// Whether each microservice gets exactly one replica, so that the loss of any microservice costs one vote. All gateways together count
  /// as one microservice.
  bool one_per_microservice = false;
  /// Whether the shard was reserved for a microservice that is added later. If this node's settings already list that microservice,
  /// `microservice` names it.
  bool is_reserved = false;
  /// The addresses of the permanent nodes, which stay members while they are stopped. Set only if all other nodes leave the cluster when
  /// they stop.
  std::vector<std::string> permanent = {};

  /// Returns the placement that applies once a newly added microservice has claimed this shard, which was reserved for it. The claim is
  /// read from the member list `nodes`, so running nodes need no restart with new settings.
  replica_placement as_claimed(const node_rows& nodes) const;
  bool admits(const node_row& node) const noexcept { return microservice.empty() || node.microservice == microservice; }
  /// Returns the nodes that should have a replica, with the preferred leader first.
  /// - The nodes form a ring, sorted by name, and each shard starts one node further along the ring.
  /// - A drained node gets a replica only if there are too few other nodes.
  /// - A microservice gets an odd number of replicas, unless `replicas` limits them to an even number (ADR 175).
  /// - `configuration` lists the current members, so that a shard's only replica can stay on its node.
  std::vector<std::string> among(const node_rows& nodes, const std::set<std::string>& drained, const members& configuration = {}) const;
};

/// The leader changes the membership, one step at a time.
///
/// A joining node announces itself until it is a member: first a learner, then a voter once it has caught up. A node that lost its disk or
/// was removed rejoins with a new id, which replaces the old one. The old id never votes again.
///
/// With fewer replicas than nodes, only the nodes that replica_placement chooses become members. When a replica moves to another node, the
/// new replica becomes a voter before the old replica is removed.
///
/// A microservice gains voters two at a time, so that its majority never depends on a node that was just added. For example, going from one
/// voter to two would make the new node necessary for every commit.
class membership {
 public:
  using time = std::chrono::steady_clock::time_point;
  using answer = std::function<void(std::optional<rejection>)>;

  explicit membership(replica_placement placement = {}) : placement_(placement) {}

  /// Records that a message has arrived from this replica.
  void record_contact(replica_id id, time now) { last_contact_[id] = now; }

  // Call the following functions only on the leader, unless their comment says otherwise.
  /// Handles a node's request to join: stores the node in the member list, and adds its replica as a learner or promotes it to a voter.
  /// Returns false if the replica was removed earlier. A removed replica must rejoin with a new id.
  [[nodiscard]] bool handle_announcement(replica& leader, const announcement& a, time now);
  void remove(replica& leader, const std::string& name, time now, const answer& done) const;
  /// Takes the next step in removing a node that has asked to leave: first its replica is removed from Raft, and then the node from the
  /// member list. The node stays a voter if the other `reachable` nodes would not form a majority without it.
  static void remove_leaving_node(replica& leader, const announcement& a, const std::vector<std::string>& reachable);
  /// On the leader, removes a node that has been unreachable for the duration `after`, unless the node's address is in `keep`.
  ///
  /// Call it periodically, also on followers. A follower removes no node. It only measures how long each node has been missing from
  /// `reports`, so that it need not start counting from zero if it becomes the leader.
  void remove_silent(replica& here, const std::map<std::string, node_report>& reports, const std::vector<std::string>& keep,
                     time::duration after, time now);
  /// On the leader, removes one replica that has lost its disk, or whose node should no longer have a replica. It does nothing on a
  /// follower. Call it periodically.
  void retire_replica(replica& here, time now) const;
  static void choose_leader(replica& leader, const std::string& name, const answer& done);
  /// Clears the operator's choice of a leader, if `name` is the chosen node.
  static void revoke_choice(replica& leader, const std::string& name);
  /// Marks the node as drained, or returns it to service. In both cases, the node is no longer the operator's chosen leader.
  static void drain(replica& leader, const std::string& name, bool drained, const answer& done);
  /// The named node's replica, if it is a valid transfer target: a voter that was seen recently.
  result<replica_id> transfer_target(const replica& leader, const std::string& name, time now) const;

 private:
  std::vector<replica_id> placed(const replica& leader) const;
  bool is_running(replica_id id, time now) const;
  void add_or_promote(replica& leader, const announcement& a, const node_rows& rows, time now);
  bool gains_voters_in_pairs(const replica& leader, std::size_t voters) const;

  const replica_placement placement_;
  std::map<replica_id, time> last_contact_;
  std::map<replica_id, time> silent_since_;
  // A learner that waits to be promoted together with a second learner, and when it last announced that it has caught up.
  std::pair<replica_id, time> unpaired_{};
  time checked_at_{};
};

}  // namespace crema::cluster
