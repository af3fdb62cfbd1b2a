// Who is in the cluster: changed one step at a time, by the replica that leads.
//
// A node that wants to be a member says so again and again, until it is one: first a learner, then, once it has caught up, a voter. One
// that lost its disk comes back under a new id, and takes the place of the old one. So does one that was removed: its old id never votes
// again.
//
// With fewer replicas than nodes, only those become members that the placement names. A replica moves in two steps: the new one votes
// before the old one goes.
//
// Threads: the replica's. `now` is steady.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "behaviors/core/result.hpp"
#include "cluster/host/node_row.hpp"
#include "cluster/host/replica_placement.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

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
  /// One that is silent for so long, and listens at none of the addresses to `keep`. Call this regularly, whoever leads.
  void remove_silent(replica& here, const std::vector<std::string>& keep, time::duration after, time now);
  /// Takes out one replica that is not where the placement wants it, and is not needed any more. Call this regularly, whoever leads.
  void retire_replica(replica& here, time now) const;
  static void drain(replica& leader, const std::string& name, bool drained, const answer& done);
  /// The replica on this node, where it can lead: it runs, has caught up, and has room for changes.
  result<replica_id> heir(const replica& leader, const std::string& name, time now) const;
  /// Of those that can, and are not drained, the one that was heard of last.
  std::optional<replica_id> any_heir(const replica& leader, time now) const;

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
