// Writes one shard's continuous backup, for as long as this node leads the shard.
//
// It continues the stored chain if that agrees with its buffer. Otherwise it begins a new chain, which needs a new base backup.
// It begins none while the backup ends with commits that this node does not have. After a conflict, it sends on, but removes nothing.
//
// Why a restore gets a state that the shard once had, although uploads fail, listings lag, and two nodes may write:
// - No batch is overwritten. Each attempt has a new key and names its parent, so a second writer or a failed attempt makes a branch.
// - A batch has every commit after its parent's end. The buffer keeps commits until the store has accepted them, or the chain ends.
// - A batch names a base backup only after all of its parts are listed, and the chain has reached its index.
// - Expiry removes only what the best complete chain does not need. Another writer's base backup gets an hour to be named.
//
// One thread calls send_commits(), and another one the rest. They block, and throw std::runtime_error; a later call tries again.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <exception>
#include <functional>

#include "core/base/process/mutex.hpp"
#include "storage/backup/retry_policy.hpp"
#include "storage/backup/stored_history.hpp"
#include "storage/backup/writer_conflict.hpp"
#include "storage/kv/logged/commit_buffer.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

class backup_writer {
 public:
  struct parts {
    object_store& objects;
    std::string system_folder;  ///< empty, or "hotel/"
    std::string history;
    std::size_t shard;
    const store& data;
    commit_buffer& commits;           ///< of `data`
    std::filesystem::path directory;  ///< of `data`
    node_store_options options;
    std::function<std::uint64_t()> random;
    std::uint64_t id;                   ///< of this process
    retry_policy retries = {};          ///< of each part of a base backup
    std::size_t parallel_requests = 1;  ///< to remove objects
  };
  /// While the data change, it compares the backup with its own state so often.
  static constexpr std::chrono::milliseconds check_interval{30'000};
  /// While they do not, it writes so often, or after so many commits of housekeeping.
  static constexpr std::chrono::milliseconds idle_interval{3'600'000};
  static constexpr std::uint64_t housekeeping_max = 4096;
  /// So many small batches are sent again as one, and likewise so many of those.
  static constexpr std::size_t merged_batches = 32;

  explicit backup_writer(parts p) : parts_(std::move(p)) {}

  const std::string& history() const { return parts_.history; }
  /// Sends all changes so far. Returns whether they can be restored, which needs a base backup. `is_last`: it also sends the housekeeping,
  /// which the next writer may not have. If `system_end` has changed, an idle shard writes too: only that tells a restore that it lacks
  /// nothing of this shard up to `now_ms`.
  bool send_commits(std::uint64_t now_ms, bool is_last = false, std::uint64_t system_end = 0);
  /// The store has lost an object, or does not list it, and no new base backup has made up for that yet.
  bool has_lost_objects() const { return chain().has_lost_objects; }
  /// The store has refused to remove an object, so it must expire them by itself.
  bool is_append_only() const { return is_append_only_; }

  bool needs_base(std::uint64_t now_ms, std::chrono::milliseconds interval) const;
  /// It counts from the next send_commits() on.
  void send_base(std::uint64_t now_ms, const std::stop_token& stop);
  /// Removes expired and superseded objects, and failed base backups. If the store has lost a needed one, it begins a new chain. Returns up
  /// to when the stored objects can be restored.
  std::optional<std::uint64_t> expire(std::uint64_t now_ms, std::chrono::milliseconds retention);

 private:
  struct chain_state {
    std::uint64_t number = 0;  // counts this writer's chains
    std::optional<commit_batch> tip = {};
    std::optional<base_backup> next_base = {};  // stored, and not named by a batch yet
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
  bool contradicts_buffer(const backup_catalog& stored, const commit_batch& tip) const;
  bool is_diverged(const backup_catalog& stored) const;
  std::optional<commit_batch> find_own_tip(const backup_catalog& stored) const;
  bool check_conflict(const backup_catalog& stored, agreeing_batches* known = nullptr);
  bool is_check_due(std::uint64_t now_ms) const;
  void send_sample(std::uint64_t now_ms);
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
  base_backup copy_data(const std::filesystem::path& copy, std::uint64_t now_ms, const std::stop_token& stop) const;
  void send_part(const std::filesystem::path& file, const base_backup& base, std::uint64_t part, const std::stop_token& stop);
  void put(const std::string& key, std::string_view content) { parts_.objects.put(folder_ + key, seal_object(key, content)); }

  const parts parts_;
  const std::string history_folder_ = parts_.system_folder + parts_.history + "/", folder_ = folder_of_shard(history_folder_, parts_.shard);
  std::string sent_erasures_;
  std::optional<std::uint64_t> checked_at_ms_;
  std::optional<std::uint64_t> checked_start_;  // of the buffer, at that check
  std::optional<std::uint64_t> diverged_tip_;   // of the backup, at that check
  std::exception_ptr check_error_;              // of that check
  bool has_conflict_ = false, has_unchecked_changes_ = false;
  std::deque<sent_batch> recent_;                            // the end of the chain, as far as it may still be merged
  agreeing_batches agreeing_;                                // as expire() has found
  std::map<std::uint64_t, std::uint64_t> unnamed_since_ms_;  // by the id of a base backup, likewise
  std::uint64_t failed_base_ = 0;                            // the id of the last one that send_base() began and did not finish
  std::atomic<bool> is_append_only_ = false;
  std::uint64_t sampled_end_ = 0;
  std::uint64_t system_end_ = 0;  // as of the chain's tip
  mutable mutex mutex_;
  chain_state chain_ GUARDED_BY(mutex_);
};

}  // namespace crema::storage
