#pragma once

#include <cstdint>
#include <vector>

#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// Runs the rules of one aggregate's tentative steps again: to guess the state that they will leave, and to prepare them. Only the entity
/// that holds the aggregate's latch may use this class. The constructor's arguments must outlive it. Each method passes on any exception
/// from the application's code.
class tentative_steps {
 public:
  tentative_steps(const step_dependencies& shared, transaction_manager& transactions, aggregate_lock& lock)
      : shared_(shared), transactions_(transactions), lock_(lock) {}

  /// The aggregate's state with all intents applied.
  aggregate_state pending_state() const;

  struct possible_state {
    aggregate_state state;
    transaction_ptr after;  ///< the transaction of the last intent that `state` includes; null if that is not known
  };
  /// The states that the aggregate can reach without a further preparation, and those that it is expected to reach.
  std::vector<possible_state> possible_states() const;

  enum class preparation_result : std::uint8_t {
    done,
    outdated,  ///< the lock has changed meanwhile, or the transaction has ended
    refuted,   ///< a step does not hold on the state that precedes it, or disturbs a reader
  };
  /// Decides the transaction's tentative steps for good. Stores them if their coordinator is in another shard.
  preparation_result prepare(transaction& t, kernel::lock_table::preparation how, const step_builder& rules) const;

  struct revised_reply {
    std::uint64_t token = 0;
    value answer;
  };
  /// Decides the transaction's tentative steps again on the committed state, so that its commit can take them as they are. Adds the replies
  /// that have changed to `revised`. The steps stay tentative, so the coordinator's entity may call this without the latch. Returns false,
  /// and changes nothing, if the steps need a preparation.
  bool rebase(transaction& t, std::vector<revised_reply>& revised) const;

 private:
  const step_dependencies& shared_;
  transaction_manager& transactions_;
  aggregate_lock& lock_;
};

}  // namespace crema::actors
