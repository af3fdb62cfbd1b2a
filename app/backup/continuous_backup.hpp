// Runs the continuous backup of one system (storage/backup/), and reports its state to health and metrics. Start here.
//
// A few threads send each shard's commits once a second, while this node leads the shard. One more thread makes the base backups, one at a
// time, and removes expired objects. Another thread deletes the temporary copy for a base backup if the disk gets too full. Commits never
// wait for any of these threads.
#pragma once

#include <future>

#include "actors/execution/clock.hpp"
#include "config/backup_settings.hpp"
#include "core/base/process/loop_pool.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "storage/backup/backup_scheduler.hpp"

namespace crema {
struct health_report;
}

namespace crema::offsite {

/// How many requests run in parallel when many objects are fetched or removed. Parallel requests hide the latency of a distant store.
inline constexpr std::size_t parallel_requests = 32;

/// Opens the directory or the bucket that `settings.url` names, with encryption if a key file is set. Throws std::invalid_argument, with
/// the name of the setting, if a setting is invalid.
std::unique_ptr<storage::object_store> open_object_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                         const std::stop_token& stop);

/// Sleeps for `time`, or until a stop is requested.
void pause(std::chrono::milliseconds time, const std::stop_token& stop);

/// Whether a node is writing to the backup in `folder`. It takes a few seconds, unless the last writer has stopped cleanly. Throws
/// std::runtime_error, also if a stop is requested.
bool has_live_writer(storage::object_store& objects, const std::string& folder, const std::stop_token& stop);

class continuous_backup {
 public:
  using source = storage::backup_scheduler::source;
  /// The dependencies of the continuous backup. Most members are passed on to storage::backup_scheduler::parts, and are described there.
  struct parts {
    backup_settings settings;
    storage::node_store_options store;
    std::string folder;
    std::function<std::string()> timeline;
    std::vector<source> shards;
    const actors::clock& time;
    telemetry::metrics& metrics;
    std::function<std::uint64_t()> system_end;
    std::chrono::milliseconds patience;
  };

  /// Opens the backup's object store. Throws std::invalid_argument if a backup setting is invalid.
  explicit continuous_backup(parts p);
  /// Waits until the remaining commits have been sent, but only until a few seconds after stop().
  ~continuous_backup();

  /// Starts the threads. Call this once the system has started.
  void start();
  /// Begins the shutdown: the threads send the remaining commits, and then end. Does not wait for them.
  void stop();
  /// Adds the backup's background jobs, and the component `backup`, to a health report. Thread-safe.
  void add_health(health_report& to) const;

 private:
  std::vector<telemetry::background_job> jobs(std::optional<std::int64_t> age_ms) const;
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
  // The destructor waits for these futures: one for each thread of repeat_for_shards(), and one for the last commits of each shard.
  std::vector<std::future<void>> threads_;
  std::vector<std::unique_ptr<process::event_loop>> senders_;  // the loop that sends commits, for each shard
};

}  // namespace crema::offsite
