// A node's fitness, for all its shards: collects the measurements, exchanges reports with the other nodes, and publishes the view.
//
// It has a loop of its own, which never waits for the disk. So a node whose replicas hang can still say so. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/execution/clock.hpp"
#include "cluster/fitness/defect_detector.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::cluster {

class fitness_monitor {
 public:
  /// Written by a replica's loop.
  struct replica_signs {
    static constexpr instant idle = instant::max();
    std::atomic<instant> busy_since{idle};  ///< the start of its present step
    std::atomic<bool> is_full{false}, is_damaged{false}, leads{false};
    std::atomic<bool> is_unrepairable{false}, awaits_snapshot{false};  ///< only under a damaged leader
    /// As in idle_position. Write the index first, and read it last: an index that is too high only keeps a follower awake.
    std::atomic<std::uint64_t> idle_term{0}, idle_index{0};

    bool is_stalled(instant now) const noexcept { return busy_since.load() < now - report_age_max; }
  };
  struct ports {
    std::function<std::size_t()> nodes;
    std::function<std::vector<std::string>()> reachable;
    std::function<std::vector<std::string>()> duplicates;  ///< as in `refusals`
    std::function<bool()> is_ready;
    std::function<void(const std::string& node, const std::string& report)> send;
  };

  /// `machine`: the machine's clock, with its jumps.
  fitness_monitor(const node_settings& settings, std::shared_ptr<environment> env, const actors::clock& machine,
                  telemetry::metrics& metrics);

  /// The ports are in use until stop().
  void start(ports p);
  void stop() { loop_->stop(); }

  replica_signs& signs_of(shard_id shard) { return replicas_.at(shard); }
  /// Runs a log sync, and notes its duration.
  void measure(const std::function<void()>& sync);
  /// Call it at the report's arrival. Throws decode_error.
  void receive(const std::string& node, std::string_view report);

  std::shared_ptr<const fitness_view> view() const;
  /// When the node's latest report has come, if that says that its replica of the shard is idle in this term, and has no entry after
  /// `applied`.
  std::optional<instant> idle_at(const std::string& node, shard_id shard, std::uint64_t term, std::uint64_t applied) const;
  bool is_clock_confirmed() const { return settings_.is_standalone() || view()->confirms_time(machine_.wall().ms); }
  /// Lets one shard at a time move for the sake of balance, so that the next one sees the result.
  bool claim_balancing(instant now);

 private:
  instant step();
  defect_detector::observation observe(instant now) const;
  void show(const fitness_view& before, const fitness_view& after) const;

  const node_settings settings_;
  const std::shared_ptr<environment> env_;
  const actors::clock& machine_;
  ports ports_;
  std::vector<replica_signs> replicas_;  // by shard
  std::map<defect, telemetry::gauge> unfit_;
  const telemetry::gauge clock_offset_, duplicates_;

  mutable mutex mutex_;                                                                            // no callbacks under it
  std::map<std::string, std::pair<instant, std::vector<idle_position>>> idle_ GUARDED_BY(mutex_);  // by node
  defect_detector detector_ GUARDED_BY(mutex_);
  std::shared_ptr<const fitness_view> view_ GUARDED_BY(mutex_);
  instant::duration sync_time_ GUARDED_BY(mutex_){0};  // since the last step
  std::int64_t syncs_ GUARDED_BY(mutex_) = 0;
  instant balances_at_ GUARDED_BY(mutex_);

  const std::unique_ptr<event_loop> loop_;
};

}  // namespace crema::cluster
