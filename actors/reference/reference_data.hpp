// Keeps the committed aggregates of reference data contexts, such as a menu, in memory, so that deciders can read them without sending a
// message (ADR 105).
//
// Before a step is appended, it announces the row that it changes. When the step commits, the snapshot is marked as stale before the
// response is sent. The next reader then reads the announced rows from the store (ADR 167).
//
// The rows of other shards are copies, which the reference copier keeps up to date (reference_copier.hpp). Requests to the copier are
// queued in this class, so that they survive a restart of the copier.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/dispatch/directory.hpp"
#include "actors/execution/clock.hpp"
#include "actors/reference/reference_snapshot.hpp"
#include "actors/reference/sync_result.hpp"
#include "actors/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/messages/transaction_commands.hpp"
#include "storage/layout/step_seed.hpp"
#include "storage/tables/reference_part.hpp"

namespace crema::actors {

/// The results of the lookups of one decision. A rule may run several times for one decision, and these results are kept for all runs, so
/// that a lookup returns the same answer each time.
struct lookup_results {
  /// What the decision has locked and read of one context's aggregates (a collection).
  struct collection {
    std::uint16_t context = 0;
    std::uint64_t locked_shards = 0;  ///< a bit mask, with one bit for each shard
    bool has_rows = false;
    // The following members are used only for reference data.
    std::shared_ptr<const reference_snapshot> copy = {};  ///< this shard's copy of the reference data, as of before the first lock
    std::vector<collection_contents> replies = {};        ///< from each locked shard, the changes that `copy` lacks
    std::optional<reference_snapshot> current = {};       ///< `copy` with `replies` applied, once all shards are locked

    void add(const collection_contents& of_shard) {
      has_rows = has_rows || of_shard.has_rows;
      if (copy) replies.push_back(of_shard);
    }
  };

  std::shared_ptr<const reference_snapshot> snapshot;  ///< set if the decision has read reference data without a lock
  std::vector<collection> collections;

  collection& of(std::uint16_t context);
};

class reference_data {
 public:
  /// The longest wait of sync(). It is longer than an election, and longer than a leader without a majority keeps its leadership.
  static constexpr milliseconds sync_time_limit{2000};
  /// How many recent versions of this shard's reference data are remembered. Another shard that locks the data receives only the changes,
  /// if its copy has one of these versions. Otherwise it receives all rows.
  static constexpr std::size_t remembered_versions_max = 1024;

  struct sync_request {
    sync_goal goal = sync_goal::catch_up;
    std::int64_t deadline_ms = 0;  ///< on the steady clock
    std::function<void(const sync_result&)> done;
  };
  struct wake_copier {};

  /// `own` is the store of this shard.
  reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time, const storage::store& own,
                 handle_slot& copier);

  /// Call this before appending a step that changes this aggregate. Keep the returned token until that step is durable or has been
  /// discarded.
  [[nodiscard]] std::shared_ptr<const void> announce_change(storage::reference_address aggregate);
  /// Call this when announced changes have been committed. It does not block.
  void note_commit();
  /// Call this when an erasure has been committed. An erasure may have changed any of this shard's rows, so all rows are read again.
  void note_erasure();
  /// Brings the in-memory rows up to date. Call this before a rule of a reference data context runs. With one shard, nothing else refreshes
  /// the rows in the background, so the first lookup after many changes would have to read them all.
  void refresh_if_stale();
  /// Exchanges reference data with the other shards until `goal` is reached. Use it only with several shards. `done` is called once, on any
  /// thread, unless the node stops first.
  void sync(sync_goal goal, std::function<void(const sync_result&)> done, milliseconds time_limit = sync_time_limit);

  // The following functions are for the reference copier.
  std::vector<sync_request> take_requests();
  void add_request(sync_request request);
  void set_copy(shard_id owner, const storage::reference_delta& changed);
  /// Returns the changes of this shard's rows since the version `number`, which is 0 or the version number of an earlier result. Version
  /// numbers are valid only for the lifetime of this object. Propagates the store's exceptions.
  storage::reference_delta own_changes_since(std::uint64_t number);
  bool has_caught_up() const noexcept { return has_caught_up_; }
  void set_caught_up() noexcept { has_caught_up_ = true; }
  /// Whether the shard can own aggregates of a reference data context.
  bool is_owner(shard_id shard) const noexcept;

  /// Whether a command to this context can lead to a change of reference data, directly or through any chain of commands to other contexts.
  bool may_be_changed_from(std::uint16_t context) const { return has_path_to_change_[context]; }
  /// Returns the durable aggregates of `context` that this shard owns, as the reply to a lock request. Propagates the store's exceptions.
  collection_contents contents_of(const context_declaration& context, const lock_collection& asked);

  /// Implements the lookups for one run of a rule. Propagates the store's exceptions.
  class reading final : public lookups {
   public:
    /// What a rule's lookup needs before it can answer. If `lock_in` is set, it needs a lock on a context's aggregates in that shard.
    /// Otherwise this shard's copy of the reference data must first catch up with the other shards.
    struct need {
      std::uint16_t context = 0;
      std::optional<shard_id> lock_in = {};
      lock_collection request = {};
    };

    /// If `locks_rows` is true, reference data is read from locked collections instead of a snapshot.
    reading(reference_data& all, lookup_results& results, bool locks_rows) : all_(all), results_(results), locks_rows_(locks_rows) {}
    reference_rows rows_of(const record_type& state) override;
    const reference_row* row_with_id(const record_type& state, std::uint64_t id) override;
    const reference_row* row_with_key(const record_type& state, std::string_view key) override;
    bool has_any(const record_type& state) override;
    std::string random_token() override;

    /// Makes random_token() derive its tokens from `seed`, if there is one. Each round of a decision needs a seed of its own.
    void derive_tokens_from(const storage::step_seed& seed) noexcept { token_seed_ = seed; }
    bool was_used() const noexcept { return was_used_; }
    /// What a lookup still needs, such as a lock. If this is set, discard the rule's result, and run the rule again once the need has been
    /// satisfied.
    const std::optional<need>& needs() const noexcept { return needs_; }
    /// If this is set, the decision must be discarded, because it depends on states that are being rebuilt.
    const std::optional<rejection>& failure() const noexcept { return failure_; }

   private:
    void note_use();
    bool locks_all_shards(const context_declaration& context);
    void require_lock(const context_declaration& context, shard_id shard);
    const reference_snapshot& snapshot();
    const reference_snapshot& locked_rows(const context_declaration& context);
    const reference_snapshot::collection& collection_of(const context_declaration& context);

    reference_data& all_;
    lookup_results& results_;
    const bool locks_rows_;
    bool was_used_ = false;
    storage::step_seed token_seed_;
    std::shared_ptr<const reference_snapshot> provisional_;  // the snapshot for a run whose decision will be discarded
    std::optional<need> needs_;
    std::optional<rejection> failure_;
  };

 private:
  std::shared_ptr<const reference_snapshot> current();
  void refresh() REQUIRES(mutex_);
  std::optional<storage::reference_delta> revise_own_part(bool reads_all) REQUIRES(mutex_);
  void publish(shard_id owner, const storage::reference_delta& changed) REQUIRES(mutex_);

  const system_declaration& system_;
  const type_catalog types_;
  const runtime_settings& settings_;
  const clock& time_;
  const storage::store& own_;
  handle_slot& copier_;
  std::vector<bool> has_path_to_change_;  // by context
  std::atomic<bool> has_caught_up_;
  std::atomic<bool> is_stale_{true};       // the store may have changes that `snapshot_` lacks
  std::atomic<bool> must_read_all_{true};  // the store may have changes that were not announced
  // Lock order: lock this after `mutex_`. It is never held for long, because actors lock it to announce a change while they hold other
  // locks.
  mutex announced_mutex_;
  std::map<storage::reference_address, std::weak_ptr<const void>> announced_ GUARDED_BY(announced_mutex_);
  mutex mutex_;
  storage::reference_part own_part_ GUARDED_BY(mutex_);
  std::deque<storage::reference_version> own_versions_ GUARDED_BY(mutex_);  // the latest versions of this shard's part, newest first
  std::uint64_t read_until_ GUARDED_BY(mutex_) = 0;                         // the store's next sequence when `own_part_` was read
  std::shared_ptr<const reference_snapshot> snapshot_ GUARDED_BY(mutex_);
  std::vector<sync_request> requests_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
