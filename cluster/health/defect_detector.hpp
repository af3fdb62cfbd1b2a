// Detects the defects of the local node, such as a slow disk, from its own measurements and from the reports of the other nodes.
// node_health_monitor calls it under a mutex. It does no I/O and reads no clock.
//
// High load must not be mistaken for a defect. So a disk counts as slow only in comparison with the disks of the other nodes, and clocks
// are compared in a way that network delays cannot distort. Defects are also debounced: depending on its kind, a defect must persist for a
// while before it is reported, and be absent for a while before it is cleared.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/health/node_health_view.hpp"
#include "cluster/settings.hpp"

namespace crema::cluster {

class defect_detector {
 public:
  /// The measurements of the local node at one step.
  struct observation {
    std::int64_t wall_ms = 0;
    std::size_t nodes = 0;  ///< the number of nodes in the cluster, as far as this node knows
    std::vector<std::string> reachable = {};
    bool is_ready = false;
    std::vector<std::string> warnings = {};
    /// The mean duration of the log syncs that ended since the last step, if there were any.
    std::optional<std::chrono::microseconds> sync = {};
    /// One bit for each shard whose local replica is stalled, has a full disk, and so on; see node_health_monitor::replica_state_flags.
    shard_bits stalled = 0, full = 0, damaged = 0, leads = 0, unrepairable = 0, awaits_snapshot = 0;
  };

  defect_detector(std::string node, node_health_limits limits) : node_(std::move(node)), limits_(limits) {}

  /// Records another node's report. `wall_ms` is the local wall clock time at which the report arrived.
  void receive(const std::string& node, node_health_report report, std::int64_t wall_ms, instant now);
  /// Evaluates the measurements, and returns the current health of all nodes. The result includes the report that this node should send to
  /// the other nodes.
  node_health_view step(const observation& seen, instant now);

 private:
  struct peer {
    node_health_report report;
    std::int64_t ahead_ms = 0;
    instant received_at;
  };
  struct sync_sample {
    std::uint64_t us = 0;
    instant at;
  };
  struct symptom {
    finding latest;
    instant first_seen, last_seen;
    bool counts = false;
  };

  std::uint64_t update_syncs(std::optional<std::chrono::microseconds> sync, instant now);
  std::vector<std::int64_t> clock_offsets() const;
  std::optional<finding> check_disk(std::uint64_t sync_us) const;
  std::optional<finding> check_clock(const std::vector<std::int64_t>& offsets, std::size_t nodes) const;
  std::vector<finding> debounce(const std::vector<finding>& present, instant now);
  bool has_defect(defect d) const { return symptoms_.contains(d) && symptoms_.at(d).counts; }

  const std::string node_;
  const node_health_limits limits_;
  std::map<std::string, peer> peers_;
  std::deque<sync_sample> syncs_;
  std::map<defect, symptom, std::greater<>> symptoms_;
  int slow_periods_ = 0;  // how often the disk has become slow; reset after an hour without slowness
  instant last_slow_at_;
};

}  // namespace crema::cluster
