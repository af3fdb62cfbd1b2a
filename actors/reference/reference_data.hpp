// Keeps the committed aggregates of reference data contexts, such as a menu, in memory, so that deciders can read them without sending a
// message (ADR 105).
//
// Before a step is appended, it announces the row that it changes. When the step commits, the snapshot is marked as stale before the
// response is sent. The next reader then reads the announced rows from the store (ADR 167).
//
// The rows of other shards are copies, which the reference copier keeps up to date (background/reference_copier.hpp). Requests to the
// copier are queued in this class, so that they survive a restart of the copier.
//
// Thread-safe.
#pragma once

#include <atomic>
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
#include "kernel/copy_locks.hpp"
#include "storage/layout/step_seed.hpp"
#include "storage/tables/reference_part.hpp"

namespace crema::actors {

/// Whether rules may look up the context's aggregates. A change of such an aggregate must invalidate its copies (kernel/copy_locks.hpp).
inline bool is_looked_up(const context_declaration& context) noexcept { return context.is_reference_data && context.allows_lookups; }
/// One bit for each shard that can own aggregates of the context.
std::uint64_t owners_of(const context_declaration& context, shard_id shards) noexcept;
kernel::row_name row_name_of(const context_declaration& context, const storage::address& aggregate) noexcept;
/// The rejection for a lookup of a row that only the shard `owner` could make valid.
rejection copy_is_not_current(const system_declaration& system, shard_position owner);

/// Ends a run of a rule whose search is not complete. It is no std::exception, so that the rule does not mistake it for an error.
struct rule_suspended {};
/// Performs a rule's searches.
class rule_searches {
 public:
  /// Like lookups::search(), but returns nullopt if the rule must be suspended.
  virtual std::optional<std::span<const reference_row>> find(const context_declaration& context, detail::search_request request) = 0;

 protected:
  ~rule_searches() = default;
};

class reference_data {
 public:
  /// The longest wait of sync(). It is longer than an election, and longer than a leader without a majority keeps its leadership.
  static constexpr milliseconds sync_time_limit{2000};

  struct sync_request {
    std::int64_t deadline_ms = 0;  ///< on the steady clock
    std::function<void(const sync_result&)> done;
  };
  struct wakeup {};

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
  /// Makes the copier look for work.
  void wake_copier();
  /// Waits until each other shard has stored this shard's rows, and can look them up. Use it only with several shards. `done` is called
  /// once, on any thread, unless the node stops first.
  void sync(std::function<void(const sync_result&)> done, milliseconds time_limit = sync_time_limit);

  // The following functions are for the reference copier.
  std::vector<sync_request> take_requests();
  void add_request(sync_request request);
  void set_copy(shard_id owner, const storage::reference_delta& changed);
  /// Returns the changes of this shard's rows since the version `number`, which is 0 or the version number of an earlier result. Version
  /// numbers are valid only for the lifetime of this object. Propagates the store's exceptions.
  storage::reference_delta own_changes_since(std::uint64_t number);
  /// Whether the shard can own aggregates of a reference data context.
  bool is_owner(shard_id shard) const noexcept;

  /// Implements the lookups for one run of a rule. Propagates the store's exceptions.
  class reading final : public lookups {
   public:
    /// `copies` and `searches` may be null if the caller discards each decision that has used a lookup or a search.
    explicit reading(reference_data& all, const kernel::copy_locks* copies = nullptr, rule_searches* searches = nullptr)
        : all_(all), copies_(copies), searches_(searches) {}
    reference_rows rows_of(const record_type& state) override;
    const reference_row* row_with_id(const record_type& state, std::uint64_t id) override;
    const reference_row* row_with_key(const record_type& state, std::string_view key) override;
    std::span<const reference_row> search(detail::search_request request) override;
    std::string random_token() override;

    /// Makes random_token() derive its tokens from `seed`, if there is one. Each round of a decision needs a seed of its own.
    void derive_tokens_from(const storage::step_seed& seed) noexcept { token_seed_ = seed; }
    /// Makes random_token() return these tokens first.
    void repeat_tokens(std::vector<std::string> earlier) noexcept {
      tokens_ = std::move(earlier);
      tokens_used_ = 0;
    }
    const std::vector<std::string>& tokens() const noexcept { return tokens_; }
    bool was_used() const noexcept { return was_used_; }
    /// The rows that the rule has looked up. Its result counts only once these are locked.
    kernel::lookup_set& reads() noexcept { return reads_; }
    /// If this is set, the decision must be discarded, because it depends on states that are being rebuilt.
    const std::optional<rejection>& failure() const noexcept { return failure_; }

   private:
    void note_use();
    const reference_snapshot::collection& collection_of(const context_declaration& context);
    const reference_row* note_read(const context_declaration& context, kernel::row_tag tag,
                                   const reference_snapshot::collection::listed_row* found);

    reference_data& all_;
    const kernel::copy_locks* const copies_;
    rule_searches* const searches_;
    std::shared_ptr<const reference_snapshot> snapshot_;
    kernel::lookup_set reads_;
    bool was_used_ = false;
    storage::step_seed token_seed_;
    std::vector<std::string> tokens_;
    std::size_t tokens_used_ = 0;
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
  std::atomic<bool> is_stale_{true};       // the store may have changes that `snapshot_` lacks
  std::atomic<bool> must_read_all_{true};  // the store may have changes that were not announced
  // Lock order: lock this after `mutex_`. It is never held for long, because actors lock it to announce a change while they hold other
  // locks.
  mutex announced_mutex_;
  std::map<storage::reference_address, std::weak_ptr<const void>> announced_ GUARDED_BY(announced_mutex_);
  mutex mutex_;
  storage::reference_part own_part_ GUARDED_BY(mutex_);
  std::uint64_t read_until_ GUARDED_BY(mutex_) = 0;  // the store's next sequence when `own_part_` was read
  std::shared_ptr<const reference_snapshot> snapshot_ GUARDED_BY(mutex_);
  std::vector<sync_request> requests_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
