// The locks that put searches into the serial order (ADR 177). A search locks the range of index keys that it covers, and a step
// waits if it would change the result of another transaction's search. Uniqueness, references and `g.any` are searches, too.
//
// A search begins with lock(), which also returns the changes that the store does not show yet. The caller then reads the store without the
// kernel's mutex, and passes the rows to settle().
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/queries/search_range.hpp"
#include "kernel/transaction.hpp"

namespace crema::kernel {

/// Why a transaction searches. FROZEN: sent between shards.
enum class search_purpose : std::uint8_t {
  rule,
  check,  ///< for a constraint. It also sees the steps that parallel asks of its transaction have announced
  /// No search, but the notice that a row will be outside the shard that its placement's field names. Such a row is called a *stray*.
  stray_notice,
};

struct range_lock {
  transaction* owner = nullptr;  ///< null once the lock is released
  std::uint16_t context = 0;
  search_range range;
  bool assumes_no_strays = false;  ///< true if the search may have left out the other shards
  /// The transactions for which the search waits. If there are any, the search will be repeated, and the lock only keeps the steps of
  /// younger transactions from starving it.
  std::vector<storage::transaction_id> awaited = {};
  std::size_t place = 0;
  bool is_queued = false;  ///< true if this is no lock yet, but the place of a search for update that waits for its turn
};

/// A step as a search sees it. A state is empty while the aggregate does not exist.
struct row_change {
  std::uint64_t id = 0;
  std::string key;
  value before, after;

  static row_change of(const storage::address& subject, const state_change& step);
  bool changes(const search_range& range) const { return range.is_changed_by({id, key, before}, after); }
};

/// A step that a command has decided, but has not recorded or made an intent yet.
struct announcement {
  enum class kind : std::uint8_t {
    step,  ///< searches of younger transactions wait for it, so that they cannot starve it
    /// The step's exclusive lock, which a coordinator needs before it releases its shared locks in other shards. All searches wait for it.
    last_step,
    /// The aggregate does not exist, but has begun to ask. Its participants may refer to it, because it checks that when it concludes.
    promise,
  };
  transaction* owner = nullptr;
  std::uint64_t command = 0;  ///< identifies the command, whose later announcement replaces this one
  kind is = kind::step;
  row_change change;
};

/// What lock() has found.
struct range_view {
  std::shared_ptr<range_lock> lock;  ///< null if the search must wait for `blockers`, or if its transaction cannot commit
  std::vector<transaction_ptr> blockers;
  /// The rows whose stored versions are outdated, sorted by id. The state is empty if the search no longer finds the row.
  std::vector<reference_row> newer_rows;
  std::vector<std::pair<transaction_ptr, row_change>> uncommitted;  ///< the steps of other transactions in the range
  bool is_absent = false;         ///< true if an announced step removes the aggregate that a check looks for
  std::uint64_t last_change = 0;  ///< the sequence of a record that the search follows
  bool may_have_strays = false;
};

class range_locks {
 public:
  explicit range_locks(std::size_t contexts) : contexts_(contexts) {}

  /// Whether any range of the context is locked. May be called on any thread.
  bool has_locks(std::uint16_t context) const noexcept { return contexts_[context].has_locks; }
  /// The transactions, other than `own`, whose searches the step would change. `own` may be null.
  std::vector<transaction_ptr> searchers_of(const storage::address& subject, const state_change& step, const transaction* own) const;
  const std::vector<range_lock*>& locks_of(std::uint16_t context) const noexcept { return contexts_[context].locks; }

  /// Locks the whole range. The store must be read afterwards, and must then have all records before the sequence `durable`.
  range_view lock(transaction& t, std::uint16_t context, const search_request& request, search_purpose purpose, std::uint64_t durable);
  /// Shortens the lock to what the sorted result depends on. Returns the transactions that must end before the search is repeated; if there
  /// are none, the result holds until the lock is released.
  static std::vector<transaction_ptr> settle(range_view& view, std::span<const reference_row> found);

  /// Returns false if a last step would change another transaction's search. It is then announced as an ordinary step.
  bool announce(std::uint16_t context, announcement what);
  void withdraw(std::uint16_t context, const transaction& t, std::uint64_t command);
  void add_intent(intent& i);
  void remove_intent(intent& i);
  /// Call this when a step of a context that can be searched has been appended to the journal.
  void note_appended(const storage::address& subject, const state_change& step, std::uint64_t sequence, std::uint64_t durable);
  void note_stray(std::uint16_t context) noexcept { contexts_[context].may_have_strays = true; }
  /// Releases the locks and the announcements of a transaction that has just ended.
  void release(transaction& t);

 private:
  struct context_ranges {
    std::atomic<bool> has_locks{false};
    std::vector<range_lock*> locks;
    std::vector<intent*> intents;
    std::vector<announcement> announced;
    std::deque<std::pair<std::uint64_t, row_change>> appended;  // with their sequences, until they are durable
    std::uint64_t last_change = 0;
    bool may_have_strays = false;
  };

  static transaction* turn_before(const context_ranges& in, const transaction& t, const search_request& request);
  static void add_changes(const context_ranges& in, transaction& t, search_purpose purpose, range_view& view);
  static void add_announcements(const context_ranges& in, const transaction& t, search_purpose purpose, range_view& view);
  void remove(range_lock& lock);

  std::vector<context_ranges> contexts_;
};

}  // namespace crema::kernel
