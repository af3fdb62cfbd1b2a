// Runs the continuous backup of one system (storage/backup/), and reports on it. Start here.
//
// A few threads send each shard's commits once a second, while this node leads it. One more thread makes the base backups, one at a
// time, and removes what has expired. Another one watches the disk. Commits never wait for any of them.
#pragma once

#include <deque>
#include <future>
#include <set>

#include "actors/runtime/clock.hpp"
#include "app/backup/settings.hpp"
#include "base/process/loop_pool.hpp"
#include "base/telemetry/metrics.hpp"
#include "storage/backup/backup_writer.hpp"

namespace crema::offsite {

/// Throws std::invalid_argument, which names the setting.
std::unique_ptr<storage::object_store> open_object_store(const backup_settings& settings, std::uint64_t reserve_bytes,
                                                         std::stop_token stop);

class continuous_backup {
 public:
  struct source {
    const storage::store& data;
    storage::commit_buffer& commits;
    std::filesystem::path directory;
    std::function<bool()> leads;
  };
  struct parts {
    backup_settings settings;
    storage::node_store_options store;
    std::string folder;                              ///< of the system: empty, or "hotel/"
    std::function<std::string()> history;            ///< empty: not known yet
    std::function<std::uint64_t()> common_sequence;  ///< the lowest next sequence of all shards, where a restore ends
    std::vector<source> shards;
    const actors::clock& time;
    telemetry::metrics& metrics;
  };

  /// Throws as open_object_store() does.
  explicit continuous_backup(parts p);
  /// Waits for the remaining commits, until a few seconds after stop().
  ~continuous_backup();

  /// Call once the system has started.
  void start();
  /// Begins to send the remaining commits.
  void stop();
  /// The health component, as JSON. Thread-safe.
  std::string health() const;

 private:
  struct moment {
    std::int64_t steady_ms = 0;
    std::uint64_t next_sequence = 0;
  };
  struct shard_state {
    std::shared_ptr<storage::backup_writer> writer;  // while this node leads
    std::stop_source leadership;
    std::optional<std::int64_t> complete_at_ms;  // steady: all commits up to then can be restored
    std::optional<moment> ahead;                 // was sent, but another shard has not reached it
    bool has_tried = false, is_restorable = false;
    std::string commits_error, base_error, expiry_error;
    std::int64_t expires_at_ms = 0, retries_at_ms = 0;
    std::uint32_t base_failures = 0, expiry_failures = 0;  // in a row
  };

  shard_state state_of(std::size_t shard) const;
  std::uint64_t wall_ms() const { return static_cast<std::uint64_t>(parts_.time.wall().ms); }
  std::optional<std::int64_t> age_ms() const;
  std::set<std::string> errors() const;
  process::instant follow_commits(std::size_t shard, std::deque<std::uint64_t>& ends);
  void follow_leadership(std::size_t shard);
  void send_commits(std::size_t shard);
  void expire(std::size_t shard);
  void send_base(std::size_t shard);
  void yield_disk_space(std::size_t shard);
  void repeat_for_shards(std::function<void(std::size_t)> work);

  const parts parts_;
  const std::uint64_t writer_id_;
  const std::uint64_t free_bytes_min_;
  std::stop_source stopping_, aborting_;
  std::chrono::steady_clock::time_point aborts_at_;
  const std::unique_ptr<storage::object_store> objects_;
  mutable std::mutex mutex_;
  std::vector<shard_state> shards_;
  const int metrics_refresh_;
  std::vector<std::future<void>> threads_;                     // also of the last commits of each shard
  std::vector<std::unique_ptr<process::event_loop>> senders_;  // by shard
};

}  // namespace crema::offsite
