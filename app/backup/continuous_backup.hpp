// Runs the continuous backup of one system (storage/backup/), and reports on it. Start here.
//
// A few threads send each shard's commits once a second, while this node leads it. One more thread makes the base backups, one at a
// time, and removes what has expired. Another one watches the disk. Commits never wait for any of them.
#pragma once

#include <future>

#include "actors/execution/clock.hpp"
#include "app/backup/settings.hpp"
#include "core/base/process/loop_pool.hpp"
#include "core/base/telemetry/duty.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "storage/backup/backup_scheduler.hpp"

namespace crema {
struct health_report;
}

namespace crema::offsite {

/// To fetch or remove many objects. It hides the latency of a distant store.
inline constexpr std::size_t parallel_requests = 32;

/// Throws std::invalid_argument, which names the setting.
std::unique_ptr<storage::object_store> open_object_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                         const std::stop_token& stop);

/// Waits for `time`, or until `stop`.
void pause(std::chrono::milliseconds time, const std::stop_token& stop);

class continuous_backup {
 public:
  using source = storage::backup_scheduler::source;
  /// See storage::backup_scheduler::parts.
  struct parts {
    backup_settings settings;
    storage::node_store_options store;
    std::string folder;
    std::function<std::string()> history;
    std::vector<source> shards;
    const actors::clock& time;
    telemetry::metrics& metrics;
    std::function<std::uint64_t()> system_end;
  };

  /// Throws as open_object_store() does.
  explicit continuous_backup(parts p);
  /// Waits for the remaining commits, until a few seconds after stop().
  ~continuous_backup();

  /// Call once the system has started.
  void start();
  /// Begins to send the remaining commits.
  void stop();
  /// Adds its duties, and the component `backup`. Thread-safe.
  void add_health(health_report& to) const;

 private:
  std::vector<telemetry::duty> duties() const;
  storage::backup_scheduler::parts scheduler_parts();
  void yield_disk_space(std::size_t shard);
  void repeat_for_shards(std::function<void(std::size_t)> work);

  const parts parts_;
  const std::uint64_t free_bytes_min_;
  std::stop_source stopping_, aborting_;
  std::chrono::steady_clock::time_point aborts_at_;
  const std::unique_ptr<storage::object_store> objects_;
  storage::backup_scheduler scheduler_;
  const int metrics_refresh_;
  std::vector<std::future<void>> threads_;                     // also of the last commits of each shard
  std::vector<std::unique_ptr<process::event_loop>> senders_;  // by shard
};

}  // namespace crema::offsite
