// Owns the copy of the status that a shard's state machine has published last, so that other threads can read the status without waiting
// for the machine. The machine's loop calls update(), and any thread may call the other methods.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cluster/host/context/shard_status.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class published_status {
 public:
  struct changes {
    bool has_advanced = false;    ///< further entries were applied
    bool has_other_lead = false;  ///< the leadership has changed
  };
  changes update(const shard_status& status);
  /// Call this when the machine has stopped or failed, and can therefore publish no loss of leadership.
  void on_machine_stopped() noexcept { leads_alone_ = false; }

  /// The leadership, and its shard_status::leadership_version.
  std::pair<leadership_state, std::uint64_t> leadership() const;
  /// Whether this node leads in `term`, and its actors should run.
  bool leads_in(std::uint64_t term) const;
  /// Whether this node leads as the only voter. No other node can then become the leader, so its leadership needs no confirmation.
  bool leads_alone() const noexcept { return leads_alone_; }
  bool knows_leader() const;
  bool takes_requests() const;
  /// Whether the shard has been bootstrapped, on this node or on another node.
  bool has_cluster() const;

  cluster_view view() const;
  std::uint64_t applied() const;
  /// All nodes of the cluster.
  std::vector<std::string> nodes() const;
  /// See other_nodes::is_only_node().
  bool is_only_node() const;
  bool is_voter(const std::string& node) const;
  /// Returns a node that may not have completed the purge (removal of erased data from disk) with this number, or an empty string if all
  /// replicas have completed it.
  std::string unpurged_node(std::uint64_t purge) const;

  std::string reported_timeline() const;
  /// A number that changes whenever the shard's timeline may have changed.
  std::uint64_t timeline_revision() const noexcept { return timeline_revision_; }

 private:
  mutable mutex mutex_;
  shard_status status_ GUARDED_BY(mutex_);
  std::atomic<bool> leads_alone_{false};
  std::atomic<std::uint64_t> timeline_revision_{0};
};

}  // namespace crema::cluster
