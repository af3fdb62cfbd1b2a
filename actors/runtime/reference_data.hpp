// The committed aggregates of the contexts that are reference data, in memory: deciders read them without a message (ADR 105).
//
// A commit that changes this shard's rows drops the cache before its response is sent. The rows of other shards are copies, which
// actors/messaging/reference_copier keeps current (ADR 105). Requests for that actor wait here, so they outlast its restart.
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
#include "actors/runtime/clock.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/sync_result.hpp"
#include "actors/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/tables/reference_part.hpp"

namespace crema::actors {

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
  struct decoded_rows {
    storage::reference_tables tables;
    std::set<const record_type*> outdated;  ///< states of which some row is from another version of its context
  };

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
  static bool has_rows(const storage::snapshot& now, const context_declaration& c);

  /// The lookups of one decision. Propagates the store's exceptions.
  class reading final : public lookups {
   public:
    /// `synced`: set when the decision is made again.
    reading(reference_data& all, const sync_result* synced) : all_(all), synced_(synced) {}
    std::span<const reference_row> rows_of(const record_type& state) override;
    bool has_any(const record_type& state) override;
    std::string random_token() override;

    bool was_used() const noexcept { return was_used_; }
    /// If set, the decision must be discarded, and repeated after sync().
    std::optional<sync_goal> needs() const noexcept { return needs_; }
    /// If set, the decision must be discarded, because it depends on an unavailable shard.
    const std::optional<rejection>& failure() const noexcept { return failure_; }

   private:
    reference_data& all_;
    const sync_result* const synced_;
    std::shared_ptr<const decoded_rows> read_;
    std::optional<sync_goal> needs_;
    std::optional<rejection> failure_;
    bool was_used_ = false;
  };

 private:
  std::shared_ptr<const decoded_rows> cached();

  const system_declaration& system_;
  const runtime_settings& settings_;
  const clock& time_;
  const storage::store& own_;
  handle_slot& copier_;
  std::atomic<bool> has_caught_up_;
  std::atomic<std::uint64_t> generation_{1};
  mutex mutex_;
  std::vector<std::string> copies_ GUARDED_BY(mutex_);  // by shard; this shard's stays empty
  std::uint64_t cached_generation_ GUARDED_BY(mutex_) = 0;
  std::shared_ptr<const decoded_rows> cached_ GUARDED_BY(mutex_);
  std::vector<sync_request> requests_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
