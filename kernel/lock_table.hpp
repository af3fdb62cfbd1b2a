// The locks of one shard's aggregates and ranges: who holds which. lock_rules.hpp says who may take one.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/effects.hpp"
#include "kernel/range_locks.hpp"

namespace crema::kernel {

class lock_table {
 public:
  /// After this many transactions, a chain admits no more while other commands wait.
  static constexpr std::uint32_t chain_length_max = 64;

  explicit lock_table(std::size_t contexts) : ranges(contexts) {}

  /// The lock as the transaction `own` sees it. `own` may be null.
  static lock_view view(const aggregate_lock& lock, const transaction* own);
  /// The transactions other than `own` that have intents on this lock. If `only_final` is set, tentative intents are left out.
  static std::vector<transaction_ptr> writers_of(const aggregate_lock& lock, const transaction* own, bool only_final);
  /// The read locks of the transactions other than `own`.
  static std::vector<read_lock_ptr> readers_of(const aggregate_lock& lock, const transaction* own);
  /// The state that the exclusive and prepared intents leave. The next step is prepared on it.
  static const aggregate_state& final_state(const aggregate_lock& lock);

  /// Returns false if the reader's transaction has ended, or if another entity has taken over the aggregate from the entity `by`.
  static bool add_read(read_lock_ptr read, decision_latch::holder by);
  /// Adds an exclusive or tentative intent. Returns false if the transaction has ended, or if the step must be decided again because the
  /// lock has changed since the snapshot `seen`, or a search has locked the row.
  bool add(transaction& to, intent_ptr step, const lock_view& seen, decision_latch::holder by);
  /// Adds an intent that was stored before a restart. Add them in the order in which they were stored.
  void add_recovered(transaction& to, intent_ptr step);

  enum class preparation : std::uint8_t {
    exclusively,  ///< no other transaction has an intent here, and none may get one
    for_commit,
    for_rejection,  ///< the transaction will abort, so no other may be prepared behind it
  };
  /// Makes the transaction's tentative steps at this lock final. The caller has decided them again, one after the other, beginning with
  /// final_state().
  static void prepare(transaction& t, aggregate_lock& lock, preparation how);
  /// Whether the transaction's tentative steps are exactly what preparing them would give, so that it can commit them as they are. This is
  /// the usual case without contention, and saves the round of prepare_step.
  static bool are_exact(const transaction& t);
  /// The transaction of an intent that must be recorded before one of the intents of `t`, or null.
  static transaction* first_ahead_of(const transaction& t);

  /// Releases the locks of a transaction that has just ended.
  void release(transaction& t, effects& out);

  range_locks ranges;

 private:
  void attach(transaction& to, intent_ptr step);
};

}  // namespace crema::kernel
