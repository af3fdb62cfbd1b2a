// Decides when each shard's backup_writer works, and tracks the time up to which the backup can be restored. It has no threads and no
// clock: the caller provides both (app/backup/continuous_backup.hpp).
//
// For each shard, one thread at a time calls follow_commits() and finish(), and another thread calls maintain(). These methods block on the
// object store. They do not throw; errors() returns their failures. All other methods are thread-safe.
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
    std::string folder;  ///< the system's folder: empty, or "hotel/"
    /// Returns the id of shard 0's current timeline (its history since the last restore), which names the backup's folder. Returns an empty
    /// string if nothing may be uploaded yet.
    std::function<std::string()> timeline;
    std::vector<source> shards;
    std::function<std::int64_t()> wall_ms, steady_ms;
    retry_policy retries;  ///< how failed uploads are retried; its member `random` also generates the ids of backup objects
    std::size_t parallel_requests = 1;
    /// Returns the offset after the last record of any shard. Required if there are several shards.
    std::function<std::uint64_t()> system_end = {};
    std::chrono::milliseconds patience{0};  ///< how long a former leader may believe that it still leads
  };
  static constexpr std::chrono::milliseconds send_interval{1000}, expiry_interval{3'600'000};

  explicit backup_scheduler(parts p);

  /// Creates the shard's backup writer if this node has become the shard's leader, and ends the writer if this node no longer leads. Also
  /// replaces the writer when the timeline has changed, as it does after a restore or a recovery.
  void follow_leadership(std::size_t shard);
  /// Calls follow_leadership(), and then sends the shard's new commits. Call this once in each `send_interval`.
  void follow_commits(std::size_t shard);
  /// Whether the shard's commits will be sent within seconds, once its previous writer has failed to answer. Call it on the thread of
  /// follow_commits().
  bool awaits_lease(std::size_t shard) const;
  /// Cancels a running base backup of the shard, sends the shard's last commits, and releases its lease.
  void finish(std::size_t shard);
  /// Removes expired objects, and sends a base backup, if either is due.
  void maintain(std::size_t shard);

  /// How far the backup of the shards that this node leads has got.
  struct coverage {
    /// The shards that `age_ms` describes. During a failover, a shard is in no node's list.
    std::vector<std::size_t> shards;
    /// The age of the latest moment to which all of `shards` can be restored, or nullopt if no such moment is known. None is known while a
    /// writer has a rival.
    std::optional<std::int64_t> age_ms;
  };
  coverage covered() const;
  /// The most recent backup errors, of any shard: from uploading commits, and from maintenance (base backups and expiry). Each text is
  /// empty again once the failed work has succeeded.
  struct last_errors {
    std::string commits, maintenance;
  };
  last_errors errors() const;
  /// Whether the object store has rejected the removal of an object for any shard. See backup_writer::is_append_only().
  bool is_append_only() const;
  /// The earliest backup_writer::incomplete_erasure() of all shards.
  std::optional<timestamp> incomplete_erasure() const;

 private:
  struct shard_state {
    std::shared_ptr<backup_writer> writer;  // set only while this node leads the shard
    std::stop_source leadership;
    // On the steady clock: all commits up to this time can be restored.
    std::optional<std::int64_t> complete_at_ms;
    bool has_tried = false, is_restorable = false, has_rival = false;
    std::string commits_error, base_error, expiry_error;
    std::int64_t expires_at_ms = 0, retries_at_ms = 0;
    std::uint32_t base_failures = 0, expiry_failures = 0;  // numbers of consecutive failures
  };

  shard_state state_of(std::size_t shard) const;
  std::uint64_t wall_ms() const { return static_cast<std::uint64_t>(parts_.wall_ms()); }
  std::int64_t retry_delay_ms(std::uint32_t failures) const;
  void send_commits(std::size_t shard, bool is_last);
  void expire(std::size_t shard);
  void send_base(std::size_t shard);

  const parts parts_;
  const std::uint64_t writer_id_ = parts_.retries.random();
  // For each shard, one entry per recent call of follow_commits(): the log index of the shard's last change at that time. A follower drops
  // its buffered commits before the oldest entry.
  std::vector<std::deque<std::uint64_t>> last_changes_;
  mutable mutex mutex_;
  std::vector<shard_state> shards_ GUARDED_BY(mutex_);
};

}  // namespace crema::storage
