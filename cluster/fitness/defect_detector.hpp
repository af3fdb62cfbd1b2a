// Finds a node's own defects in its measurements and in the reports of the other nodes.
//
// Load must not look like a defect. So a disk is slow only compared with the others, and clocks are compared in a way that delays cannot
// affect. A defect must also persist before it counts, and stay away before it is cleared. Pure.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/environment.hpp"
#include "cluster/fitness/fitness_view.hpp"
#include "cluster/settings.hpp"

namespace crema::cluster {

class defect_detector {
 public:
  struct observation {
    std::int64_t wall_ms = 0;
    std::size_t nodes = 0;  ///< in the cluster, as far as it is known
    std::vector<std::string> reachable = {};
    bool is_ready = false;
    std::vector<std::string> warnings = {};
    std::optional<std::chrono::microseconds> sync = {};  ///< the mean of the log syncs that ended since the last step
    shard_bits stalled = 0, full = 0, damaged = 0, leads = 0, unrepairable = 0, awaits_snapshot = 0;
  };

  defect_detector(std::string node, fitness_limits limits) : node_(std::move(node)), limits_(limits) {}

  /// `wall_ms`: this node's clock at the report's arrival.
  void receive(const std::string& node, fitness_report report, std::int64_t wall_ms, instant now);
  /// The result includes this node's report for the others.
  fitness_view step(const observation& seen, instant now);

 private:
  struct peer {
    fitness_report report;
    std::int64_t ahead_ms = 0;
    instant heard_at;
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
  bool suffers(defect d) const { return symptoms_.contains(d) && symptoms_.at(d).counts; }

  const std::string node_;
  const fitness_limits limits_;
  std::map<std::string, peer> peers_;
  std::deque<sync_sample> syncs_;
  std::map<defect, symptom, std::greater<>> symptoms_;
  int slow_spells_ = 0;  // in quick succession
  instant last_slow_at_;
};

}  // namespace crema::cluster
