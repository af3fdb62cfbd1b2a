// The committed aggregates of the contexts that are reference data, in memory: deciders read them without a message (ADR 105).
//
// A commit that changes this shard's rows drops the cache before its response is sent. The rows of other shards are copies, which
// actors/reference/reference_copier keeps current (ADR 105). Requests for that actor wait here, so they outlast its restart.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/dispatch/directory.hpp"
#include "actors/execution/clock.hpp"
#include "actors/reference/sync_result.hpp"
#include "actors/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/messages/transaction_commands.hpp"
#include "storage/tables/reference_part.hpp"

namespace crema::actors {

struct decoded_rows {
  storage::reference_tables tables;
  std::set<const record_type*> outdated;  ///< states of which some row is from another version of its context
};

/// What the lookups of one decision have found. It lasts for all rounds of the decision, so each lookup gives the same answer in all.
struct lookup_results {
  /// The parts of a collection that the decision has locked.
  struct collection {
    std::uint16_t context = 0;
    std::uint64_t locked_shards = 0;  ///< a bit for each
    bool has_rows = false;
    std::string rows = {};
    std::optional<decoded_rows> decoded = {};  ///< once all shards are locked

    void add(const collection_contents& of_shard) {
      has_rows = has_rows || of_shard.has_rows;
      rows += of_shard.rows;
    }
  };

  std::shared_ptr<const decoded_rows> snapshot;  ///< set: the decision has read reference data without a lock
  std::vector<collection> collections;

  collection& of(std::uint16_t context);
};

class reference_data {
 public:
  /// Longer than an election, and than the time for which a leader without a majority keeps its term.
  static constexpr milliseconds sync_time_limit{2000};

  struct sync_request {
    sync_goal goal = sync_goal::catch_up;
    std::int64_t deadline_ms = 0;  ///< steady clock
    std::function<void(const sync_result&)> done;
  };
  struct wake_copier {};

  /// `own`: this shard's state.
  reference_data(const system_declaration& system, const runtime_settings& settings, const clock& time, const storage::store& own,
                 handle_slot& copier);

  /// A change of this shard's rows is committed.
  void note_change();
  /// Only with several shards. `done` is called once, on any thread, unless the node stops first.
  void sync(sync_goal goal, std::function<void(const sync_result&)> done, milliseconds time_limit = sync_time_limit);

  // For the copier
  std::vector<sync_request> take_requests();
  void add_request(sync_request request);
  void set_copy(shard_id owner, std::string rows);
  bool has_caught_up() const noexcept { return has_caught_up_; }
  void set_caught_up() noexcept { has_caught_up_ = true; }
  /// Whether aggregates of reference data can live in the shard.
  bool is_owner(shard_id shard) const noexcept;

  /// Whether a command to this context can lead to a change of reference data, by asks, policies and sweeps.
  bool may_be_changed_from(std::uint16_t context) const { return has_path_to_change_[context]; }
  /// This shard's durable part of a collection. Propagates the store's exceptions.
  collection_contents contents_of(const context_declaration& context) const;

  /// The lookups of one run of a rule. Propagates the store's exceptions.
  class reading final : public lookups {
   public:
    /// A collection to lock in one shard. Without a shard, this shard's copies must catch up.
    struct need {
      std::uint16_t context = 0;
      std::optional<shard_id> lock_in = {};
    };

    /// `locks_rows`: reference data are read from locked collections, and not from a snapshot.
    reading(reference_data& all, lookup_results& results, bool locks_rows) : all_(all), results_(results), locks_rows_(locks_rows) {}
    std::span<const reference_row> rows_of(const record_type& state) override;
    bool has_any(const record_type& state) override;
    std::string random_token() override;

    bool was_used() const noexcept { return was_used_; }
    /// If set, the decision must be discarded, and made again once that is done.
    const std::optional<need>& needs() const noexcept { return needs_; }
    /// If set, the decision must be discarded, because it depends on states that are being rebuilt.
    const std::optional<rejection>& failure() const noexcept { return failure_; }

   private:
    bool locks_all_shards(const context_declaration& context);
    const decoded_rows& snapshot();

    reference_data& all_;
    lookup_results& results_;
    const bool locks_rows_;
    bool was_used_ = false;
    std::shared_ptr<const decoded_rows> provisional_;  // for a decision that will be discarded
    std::optional<need> needs_;
    std::optional<rejection> failure_;
  };

 private:
  std::shared_ptr<const decoded_rows> cached();

  const system_declaration& system_;
  const runtime_settings& settings_;
  const clock& time_;
  const storage::store& own_;
  handle_slot& copier_;
  std::vector<bool> has_path_to_change_;  // by context
  std::atomic<bool> has_caught_up_;
  std::atomic<std::uint64_t> generation_{1};
  mutex mutex_;
  std::vector<std::string> copies_ GUARDED_BY(mutex_);  // by shard; this shard's stays empty
  std::uint64_t cached_generation_ GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const decoded_rows> cached_ GUARDED_BY(mutex_);
  std::vector<sync_request> requests_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
