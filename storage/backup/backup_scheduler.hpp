// Decides when each shard's backup_writer works, and knows up to when the backup can be restored. It has no threads and no clock of its
// own.
//
// For each shard, one thread at a time calls follow_commits() and finish(), and another one maintain(). They block on the store, and throw
// nothing: errors() tells. The rest is thread-safe.
#pragma once

#include <deque>

#include "core/base/process/mutex.hpp"
#include "storage/backup/backup_writer.hpp"

namespace crema::storage {

class backup_scheduler {
 public:
  struct source {
    const store& data;
    commit_buffer& commits;
    std::filesystem::path directory;
    std::function<bool()> leads;
  };
  struct parts {
    object_store& objects;
    std::chrono::milliseconds base_interval, retention;
    node_store_options store;
    std::string folder;                    ///< of the system: empty, or "hotel/"
    std::function<std::string()> history;  ///< of the first shard. Empty: nothing is to be sent yet
    std::vector<source> shards;
    std::function<std::int64_t()> wall_ms, steady_ms;
    retry_policy retries;  ///< its `random` is used for ids, too
    std::size_t parallel_requests = 1;
    std::function<std::uint64_t()> system_end = {};  ///< the offset after the last record of any shard. Needed with several shards
  };
  static constexpr std::chrono::milliseconds send_interval{1000}, expiry_interval{3'600'000};

  explicit backup_scheduler(parts p);

  /// Begins or ends to write the shard, as this node leads it or not. A new history gets a new writer.
  void follow_leadership(std::size_t shard);
  /// Does that, and sends the shard's commits. Call it once in each `send_interval`.
  void follow_commits(std::size_t shard);
  /// Sends the last commits.
  void finish(std::size_t shard);
  /// Removes what has expired, and sends a base backup, if either is due.
  void maintain(std::size_t shard);

  /// How long ago the latest moment is that the shards led here can be restored to. Nothing: none is known.
  std::optional<std::int64_t> age_ms() const;
  /// Of any shard. Each is empty once its work has succeeded again.
  struct last_errors {
    std::string commits, maintenance;
  };
  last_errors errors() const;
  /// See backup_writer.
  bool is_append_only() const;

 private:
  struct shard_state {
    std::shared_ptr<backup_writer> writer;  // while this node leads
    std::stop_source leadership;
    std::optional<std::int64_t> complete_at_ms;  // steady: all commits up to then can be restored
    bool has_tried = false, is_restorable = false;
    std::string commits_error, base_error, expiry_error;
    std::int64_t expires_at_ms = 0, retries_at_ms = 0;
    std::uint32_t base_failures = 0, expiry_failures = 0;  // in a row
  };

  shard_state state_of(std::size_t shard) const;
  std::uint64_t wall_ms() const { return static_cast<std::uint64_t>(parts_.wall_ms()); }
  std::int64_t retry_delay_ms(std::uint32_t failures) const;
  void send_commits(std::size_t shard, bool is_last);
  void expire(std::size_t shard);
  void send_base(std::size_t shard);

  const parts parts_;
  const std::uint64_t writer_id_ = parts_.retries.random();
  std::vector<std::deque<std::uint64_t>> last_changes_;  // by shard: as of each of the last calls of follow_commits()
  mutable mutex mutex_;
  std::vector<shard_state> shards_ GUARDED_BY(mutex_);
};

}  // namespace crema::storage
