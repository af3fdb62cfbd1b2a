// Writes one shard's continuous backup, for as long as this node leads the shard. backup_scheduler calls it.
//
// Commits are uploaded in batches, each of which names its predecessor, so they form a chain. The writer continues the stored chain if it
// agrees with the node's buffer of recent commits. Otherwise the writer begins a new chain, which needs a new base backup.
//
// The writer uploads only while it holds the shard's lease (writer_lease.hpp). It is *barred* from the backup if another node keeps the
// lease, or if the backup ends with commits that this node lacks. If the other node has a different history, the writer also stores a
// conflict mark. Until an operator removes that mark, no writer removes objects, and a restore does not choose between the histories.
//
// A restore always gets a state that the shard once had, even though uploads fail, listings lag, and two nodes may write:
// - No batch is overwritten. Each attempt has a new key and names its parent, so a second writer or a failed attempt makes a branch.
// - A batch has every commit after its parent's end. The buffer keeps commits until the store has accepted them, or until the chain ends.
// - A batch refers to a base backup only after all of its parts are listed, and after the chain has reached its log index.
// - Expiry removes only objects that the best complete chain does not need. Another writer's base backup is kept for an hour before it
//   counts as abandoned.
//
// One thread calls send_commits(), and another thread calls the other methods. The methods block and throw std::runtime_error. A later call
// tries again.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <exception>
#include <functional>

#include <crema/time.hpp>
#include "core/base/process/mutex.hpp"
#include "storage/backup/retry_policy.hpp"
#include "storage/backup/stored_timeline.hpp"
#include "storage/backup/writer_lease.hpp"
#include "storage/kv/logged/commit_buffer.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

class backup_writer {
 public:
  struct parts {
    object_store& objects;
    std::string system_folder;  ///< empty, or "hotel/"
    std::string timeline;
    std::size_t shard;
    const store& data;
    commit_buffer& commits;           ///< the recent commits of `data`
    std::filesystem::path directory;  ///< the directory of `data`
    node_store_options options;
    std::function<std::uint64_t()> random;
    std::uint64_t id;                       ///< the writer id, which identifies this process
    retry_policy retries = {};              ///< how the upload of each part of a base backup is retried
    std::size_t parallel_requests = 1;      ///< how many objects are removed in parallel
    std::chrono::milliseconds patience{0};  ///< see writer_lease
  };
  /// While the data change, the writer compares the stored backup with its own state at this interval.
  static constexpr std::chrono::milliseconds check_interval{30'000};
  /// While the data do not change, the writer uploads a batch only at this interval, or when `housekeeping_max` commits have accumulated
  /// that do only internal housekeeping.
  static constexpr std::chrono::milliseconds idle_interval{3'600'000};
  static constexpr std::uint64_t housekeeping_max = 4096;
  /// When this many small batches have been uploaded, they are uploaded again as one merged batch, so that the backup has fewer objects.
  /// The same number of merged batches is then merged a second time.
  static constexpr std::size_t merged_batches = 32;

  explicit backup_writer(parts p) : parts_(std::move(p)) {}

  const std::string& timeline() const { return parts_.timeline; }
  /// Uploads all changes so far. Returns whether they can be restored, which requires a base backup.
  ///
  /// If `is_last` is set, commits that do only internal housekeeping are uploaded too, because the next leader may not have them.
  ///
  /// `system_end` is the offset after the last record of any shard. If that offset has changed, even an idle shard uploads a batch. The
  /// batch proves to a restore that this shard's backup is complete up to `now_ms`.
  bool send_commits(std::uint64_t now_ms, bool is_last = false, std::uint64_t system_end = 0);
  /// Whether the last send_commits() has uploaded nothing only because the previous writer may still be alive.
  bool awaits_lease() const { return lease_status_ == writer_lease::status::awaited; }
  /// Whether the last send_commits() has found that another node writes to this backup, has written other data to it, or may do so.
  bool has_rival() const { return has_conflict_ || is_barred_ || awaits_lease() || lease_status_ == writer_lease::status::contested; }
  /// Lets the next writer begin at once. Call it after the last send_commits(), on the same thread.
  void release() { lease_.release(); }
  /// Whether the store has lost an object or does not list it, and no new base backup has replaced that object yet.
  bool has_lost_objects() const { return chain().has_lost_objects; }
  /// Whether the store has rejected the removal of an object. The store must then expire old objects itself, for example by a lifecycle
  /// rule.
  bool is_append_only() const { return is_append_only_; }
  /// If the store has refused to remove expired objects that may have erased personal data, returns when the first such erasure was
  /// requested. The last expire() has found this out.
  std::optional<timestamp> incomplete_erasure() const;

  bool needs_base(std::uint64_t now_ms, std::chrono::milliseconds interval) const;
  /// Copies the data file, and uploads the copy as a base backup. The base backup can be restored only after the next send_commits().
  void send_base(std::uint64_t now_ms, const std::stop_token& stop);
  /// Removes expired and redundant objects, and the parts of failed base backups. If the store has lost an object that a restore needs, the
  /// writer starts over with a new base backup. Returns the time up to which the stored objects can be restored, or nullopt if nothing can
  /// be restored.
  std::optional<std::uint64_t> expire(std::uint64_t now_ms, std::chrono::milliseconds retention);

 private:
  struct chain_state {
    std::uint64_t number = 0;  // incremented each time this writer begins a new chain of batches
    std::optional<commit_batch> tip = {};
    std::optional<base_backup> next_base = {};  // a stored base backup that no batch refers to yet
    bool is_broken = false, has_lost_objects = false;
  };
  struct sent_batch {
    commit_batch batch;
    commit_buffer::write_sets commits;
    std::uint64_t bytes = 0;
    int merges = 0;
  };

  chain_state chain() const;
  void break_chain(std::uint64_t number);
  backup_catalog list(const std::string& shard_folder, std::string_view kind) const;
  void remove(const std::string& folder, const std::vector<std::string>& keys);
  std::optional<std::uint64_t> own_digest(std::uint64_t index) const;
  bool contradicts_buffer(const commit_batch& batch) const;
  bool contradicts_buffer(const backup_catalog& stored, const commit_batch& tip) const;
  bool is_diverged(const backup_catalog& stored) const;
  std::optional<commit_batch> find_own_tip(const backup_catalog& stored) const;
  void mark_contradiction(const backup_catalog& stored);
  void mark_conflict(std::uint64_t other_writer);
  bool is_check_due(std::uint64_t now_ms) const;
  void check_if_due(std::uint64_t now_ms);
  void hold_lease(std::uint64_t now_ms);
  bool extend_chain(std::uint64_t now_ms, bool is_last, std::uint64_t system_end);
  std::size_t merge_with_recent(sent_batch& next) const;
  void check_store(std::uint64_t now_ms);
  void begin_chain(std::uint64_t now_ms);
  void append(const chain_state& to, const commit_buffer::write_sets& commits, std::uint64_t complete_at_ms);
  std::vector<std::uint64_t> ancestors() const;
  void send_ancestors(std::uint64_t now_ms);
  void mark_own_ancestor(std::uint64_t now_ms);
  void remove_abandoned(const backup_catalog& stored, std::uint64_t pending, std::uint64_t now_ms);
  void send_erasures();
  void expire_ancestors(std::uint64_t keep_from_ms);
  void expire_versions(std::uint64_t keep_from_ms, std::optional<std::uint64_t> kept_since_ms);
  void reject_rival_timelines() const;
  [[noreturn]] void report_conflict() const;
  base_backup copy_data(const std::filesystem::path& copy, std::uint64_t now_ms, const std::stop_token& stop) const;
  void send_part(const std::filesystem::path& file, const base_backup& base, std::uint64_t part, const std::stop_token& stop);
  void put(const std::string& key, std::string_view content) { parts_.objects.put(folder_ + key, seal_object(key, content)); }

  const parts parts_;
  const std::string timeline_folder_ = parts_.system_folder + parts_.timeline + "/",
                    folder_ = folder_of_shard(timeline_folder_, parts_.shard);
  writer_lease lease_{parts_.objects, parts_.system_folder, parts_.shard, parts_.id, parts_.patience};
  std::optional<writer_lease::status> lease_status_;  // the result of the last attempt to hold the lease
  std::string sent_erasures_;
  std::optional<std::uint64_t> checked_at_ms_;
  std::optional<std::uint64_t> checked_start_;  // the first index of the commit buffer at the last check_store()
  // The backup's last index, if the last check_store() found commits that this node lacks.
  std::optional<std::uint64_t> diverged_tip_;
  std::exception_ptr check_error_;    // the error of the last check_store()
  std::uint64_t checked_change_ = 0;  // the log index of the last change at the last check_store()
  bool has_conflict_ = false, is_barred_ = false, has_unchecked_changes_ = false;
  bool is_announced_ = false;      // whether a batch was uploaded since the lease was acquired
  std::deque<sent_batch> recent_;  // the most recently uploaded batches, kept so that they can be uploaded again as one merged batch
  // By base backup id: when expire() first saw that no batch refers to the base backup.
  std::map<std::uint64_t, std::uint64_t> unreferenced_since_ms_;
  // The id of the last base backup that send_base() began and did not finish.
  std::uint64_t failed_base_ = 0;
  std::atomic<bool> is_append_only_ = false;
  std::uint64_t system_end_ = 0;  // the offset after the last record of any shard, as of the last uploaded batch
  mutable mutex mutex_;
  chain_state chain_ GUARDED_BY(mutex_);
  std::optional<timestamp> incomplete_erasure_ GUARDED_BY(mutex_);
};

}  // namespace crema::storage
