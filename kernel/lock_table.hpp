// The locks of one shard's aggregates and collections: who holds which. lock_rules.hpp says who may take one.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "kernel/effects.hpp"

namespace crema::kernel {

class lock_table {
 public:
  /// After this many transactions, a chain admits no more while other commands wait.
  static constexpr std::uint32_t chain_length_max = 64;

  explicit lock_table(std::size_t contexts) : collections_(contexts) {}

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
  /// lock has changed since the snapshot `seen`.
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
  void prepare(transaction& t, aggregate_lock& lock, preparation how);
  /// Whether the transaction's tentative steps are exactly what preparing them would give, so that it can commit them as they are. This is
  /// the usual case without contention, and saves the round of prepare_step.
  static bool are_exact(const transaction& t);
  /// The transaction of an intent that must be recorded before one of the intents of `t`, or null.
  static transaction* first_ahead_of(const transaction& t);

  /// Locks the context's collection (its aggregates in this shard) for the transaction, unless another transaction has locked it. No other
  /// transaction may then create or remove an aggregate. Returns the transactions that must end before the collection can be read: the one
  /// that holds the lock, or else those whose intents change the collection.
  std::vector<transaction_ptr> lock_collection(transaction& t, std::uint16_t context);
  /// May be called on any thread.
  bool is_collection_locked(std::uint16_t context) const noexcept { return collections_[context].is_locked; }
  /// The transaction that has locked the context's collection. Null if the collection is not locked, or if `own` has locked it.
  transaction* locker_of(std::uint16_t context, const transaction* own) const noexcept;

  /// Releases the locks of a transaction that has just ended.
  void release(transaction& t, effects& out);

 private:
  struct collection {
    std::atomic<bool> is_locked{false};
    transaction* locker = nullptr;
    boost::unordered_flat_set<const intent*> changes;  // the intents that create or remove an aggregate
  };

  void attach(transaction& to, intent_ptr step, bool changes_collection);
  void note_collection_change(intent& i, bool changes_collection);

  std::vector<collection> collections_;  // by context
};

}  // namespace crema::kernel
