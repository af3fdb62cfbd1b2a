// The committed aggregates of the contexts that are reference data, in memory: deciders read them without a message (ADR 105).
//
// A step announces the row that it changes before it is appended. Its commit marks the snapshot as stale before its response is sent, and
// the next reader reads the announced rows from the store (ADR 167). The rows of other shards are copies, which
// actors/reference/reference_copier keeps current. Requests for that actor wait here, so they outlast its restart.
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
#include "storage/tables/reference_part.hpp"

namespace crema::actors {

/// What the lookups of one decision have found. It lasts for all rounds of the decision, so each lookup gives the same answer in all.
struct lookup_results {
  /// The parts of a collection that the decision has locked.
  struct collection {
    std::uint16_t context = 0;
    std::uint64_t locked_shards = 0;  ///< a bit for each
    bool has_rows = false;
    // Only for reference data:
    std::shared_ptr<const reference_snapshot> copy = {};  ///< this shard's, from before the first lock
    std::vector<collection_contents> replies = {};        ///< each has the changes that `copy` lacks
    std::optional<reference_snapshot> current = {};       ///< both together, once all shards are locked

    void add(const collection_contents& of_shard) {
      has_rows = has_rows || of_shard.has_rows;
      if (copy) replies.push_back(of_shard);
    }
  };

  std::shared_ptr<const reference_snapshot> snapshot;  ///< set: the decision has read reference data without a lock
  std::vector<collection> collections;

  collection& of(std::uint16_t context);
};

class reference_data {
 public:
  /// Longer than an election, and than the time for which a leader without a majority keeps its term.
  static constexpr milliseconds sync_time_limit{2000};
  /// A lock's reply has only the changes if the asker's copy is one of the last so many versions. Otherwise it has the whole collection.
  static constexpr std::size_t remembered_versions_max = 1024;

  struct sync_request {
    sync_goal goal = sync_goal::catch_up;
    std::int64_t deadline_ms = 0;  ///< steady clock
    std::function<void(const sync_result&)> done;
  };
  struct wake_copier {};

  /// `own`: this shard's state.
  reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time, const storage::store& own,
                 handle_slot& copier);

  /// Call it before a step that changes this aggregate is appended. Keep the result until that step is durable, or is dropped.
  [[nodiscard]] std::shared_ptr<const void> announce_change(storage::reference_address aggregate);
  /// Announced changes are committed. Does not block.
  void note_commit();
  /// An erasure is committed, which may have changed any of this shard's rows.
  void note_erasure();
  /// Call it before a rule of reference data runs. With one shard there is no copier, and without this call the first lookup after many
  /// changes would pay for all of them.
  void keep_up();
  /// Only with several shards. `done` is called once, on any thread, unless the node stops first.
  void sync(sync_goal goal, std::function<void(const sync_result&)> done, milliseconds time_limit = sync_time_limit);

  // For the copier
  std::vector<sync_request> take_requests();
  void add_request(sync_request request);
  void set_copy(shard_id owner, const storage::reference_delta& changed);
  /// `number`: 0, or of the version of an earlier result. These numbers last as long as this object. Propagates the store's exceptions.
  storage::reference_delta own_changes_since(std::uint64_t number);
  bool has_caught_up() const noexcept { return has_caught_up_; }
  void set_caught_up() noexcept { has_caught_up_ = true; }
  /// Whether aggregates of reference data can live in the shard.
  bool is_owner(shard_id shard) const noexcept;

  /// Whether a command to this context can lead to a change of reference data, by asks, policies and sweeps.
  bool may_be_changed_from(std::uint16_t context) const { return has_path_to_change_[context]; }
  /// This shard's durable part of a collection. Propagates the store's exceptions.
  collection_contents contents_of(const context_declaration& context, const lock_collection& asked);

  /// The lookups of one run of a rule. Propagates the store's exceptions.
  class reading final : public lookups {
   public:
    /// A collection to lock in one shard. Without a shard, this shard's copies must catch up.
    struct need {
      std::uint16_t context = 0;
      std::optional<shard_id> lock_in = {};
      lock_collection request = {};
    };

    /// `locks_rows`: reference data are read from locked collections, and not from a snapshot.
    reading(reference_data& all, lookup_results& results, bool locks_rows) : all_(all), results_(results), locks_rows_(locks_rows) {}
    reference_rows rows_of(const record_type& state) override;
    const reference_row* row_with_id(const record_type& state, std::uint64_t id) override;
    const reference_row* row_with_key(const record_type& state, std::string_view key) override;
    bool has_any(const record_type& state) override;
    std::string random_token() override;

    bool was_used() const noexcept { return was_used_; }
    /// If set, the decision must be discarded, and made again once that is done.
    const std::optional<need>& needs() const noexcept { return needs_; }
    /// If set, the decision must be discarded, because it depends on states that are being rebuilt.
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
    std::shared_ptr<const reference_snapshot> provisional_;  // for a decision that will be discarded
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
  std::atomic<bool> must_read_all_{true};  // and they may not have been announced
  mutex announced_mutex_;                  // taken after mutex_, and never held for long, because steps are appended under other locks
  std::map<storage::reference_address, std::weak_ptr<const void>> announced_ GUARDED_BY(announced_mutex_);
  mutex mutex_;
  storage::reference_part own_part_ GUARDED_BY(mutex_);
  std::deque<storage::reference_version> own_versions_ GUARDED_BY(mutex_);  // the last ones, newest first
  std::uint64_t read_until_ GUARDED_BY(mutex_) = 0;                         // the store's next sequence when `own_part_` was read
  std::shared_ptr<const reference_snapshot> snapshot_ GUARDED_BY(mutex_);
  std::vector<sync_request> requests_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
