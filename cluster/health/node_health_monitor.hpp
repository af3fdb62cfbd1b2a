// Monitors the health of a node, for all of its shards. It collects measurements, exchanges health reports with the other nodes, and
// publishes a node_health_view, which the shards use to choose their leaders.
//
// The monitor runs in its own event loop, which never waits for the disk. So a node can still report that its replicas hang. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/execution/clock.hpp"
#include "cluster/health/defect_detector.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/metrics.hpp"

namespace crema::cluster {

class node_health_monitor {
 public:
  /// The condition of one local replica. The replica's event loop writes these fields, and the monitor reads them.
  struct replica_state_flags {
    static constexpr instant idle = instant::max();
    std::atomic<instant> busy_since{idle};  ///< when the replica's current step began; `idle` between steps
    std::atomic<bool> is_full{false}, is_damaged{false}, leads{false};
    /// Both flags are set only while the leader's own data are damaged. `is_unrepairable` means that the leader's data cannot repair this
    /// replica. `awaits_snapshot` means that this replica needs a snapshot, which the damaged leader does not send.
    std::atomic<bool> is_unrepairable{false}, awaits_snapshot{false};
    /// The term and the index at which the log of an idle replica ends. `idle_term` is 0 while the replica is not idle.
    ///
    /// The two fields are not updated together. The writer must store the index before the term, and a reader must load the index after the
    /// term. The reader may then see an index that is too high. That is safe: at worst, a follower keeps running Raft's ticks although it
    /// could skip them.
    std::atomic<std::uint64_t> idle_term{0}, idle_index{0};

    bool is_stalled(instant now) const noexcept { return busy_since.load() < now - report_age_max; }
  };
  struct ports {
    std::function<std::size_t()> nodes;
    std::function<std::vector<std::string>()> reachable;
    std::function<std::vector<std::string>()> duplicates;  ///< the node names that a second process has tried to use; see `rejections`
    std::function<bool()> is_ready;
    std::function<void(const std::string& node, const std::string& report)> send;
  };

  /// `machine` is the machine's wall clock, which may jump forwards or backwards.
  node_health_monitor(const node_settings& settings, std::shared_ptr<environment> env, const actors::clock& machine,
                      telemetry::metrics& metrics);

  /// Starts the monitor's loop. The ports must stay valid until stop().
  void start(ports p);
  void stop() { loop_->stop(); }

  replica_state_flags& flags_of(shard_id shard) { return replicas_.at(shard); }
  /// Runs a log sync, and records how long it took.
  void measure(const std::function<void()>& sync);
  /// Handles another node's encoded health report. Call it as soon as the report arrives, because the arrival time is used to compare
  /// clocks. Throws decode_error.
  void receive(const std::string& node, std::string_view report);

  std::shared_ptr<const node_health_view> view() const;
  /// Returns the arrival time of the latest report from `node`, if that report says that the node's replica of `shard` is idle in `term`
  /// and has no entry after the index `applied`. Otherwise returns nullopt.
  std::optional<instant> idle_at(const std::string& node, shard_id shard, std::uint64_t term, std::uint64_t applied) const;
  bool is_clock_confirmed() const { return settings_.is_standalone() || view()->confirms_time(machine_.wall().ms); }
  /// Returns true if the calling shard may transfer its leadership to balance the load. Only one shard per `report_age_max` gets
  /// permission, so that the next shard decides on reports that already include the previous transfer.
  bool claim_balancing(instant now);

 private:
  instant step();
  defect_detector::observation observe(instant now) const;
  void show(const node_health_view& before, const node_health_view& after) const;

  const node_settings settings_;
  const std::shared_ptr<environment> env_;
  const actors::clock& machine_;
  ports ports_;
  std::vector<replica_state_flags> replicas_;  // indexed by shard
  std::map<defect, telemetry::gauge> degraded_;
  const telemetry::gauge clock_offset_, duplicates_;

  mutable mutex mutex_;  // never call a callback while holding it
  // For each node, the arrival time and the idle positions of its latest report.
  std::map<std::string, std::pair<instant, std::vector<idle_position>>> idle_ GUARDED_BY(mutex_);
  defect_detector detector_ GUARDED_BY(mutex_);
  std::shared_ptr<const node_health_view> view_ GUARDED_BY(mutex_);
  instant::duration sync_time_ GUARDED_BY(mutex_){0};  // the total duration of the syncs since the last step
  std::int64_t syncs_ GUARDED_BY(mutex_) = 0;
  instant balances_at_ GUARDED_BY(mutex_);

  const std::unique_ptr<event_loop> loop_;
};

}  // namespace crema::cluster
