#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "actors/transactions/locks/decision_latch.hpp"
#include "actors/transactions/steps/aggregate_state.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct transaction;
struct intent;
struct read_lock;

/// The lock table's entry for one aggregate: its intents, its readers and its state. An aggregate has this entry if it can take part in the
/// transactions of other aggregates, or if it is cached. The entry holds the authoritative state, because the actor that commits a
/// transaction is usually not the participant's own entity.
///
/// The entry exists as long as an entity, an intent, a read lock, a record that is not durable yet, or the lock_cache refers to it. Only
/// the transaction_manager may access the members that are neither constant nor atomic.
struct aggregate_lock {
  /// A summary of the commands that wait for this aggregate. The aggregate's entity publishes it for reports.
  struct queue {
    std::size_t size = 0;
    std::shared_ptr<transaction> oldest = {};  ///< the transaction of the oldest waiting ask
    /// The transaction for which the aggregate's entity has made asks and is awaiting the replies; null if the entity awaits no reply.
    std::shared_ptr<transaction> deciding = {};
  };

  enum class cache_state : std::uint8_t { absent, present, used_again };

  const storage::address subject;
  decision_latch latch = {};
  std::atomic<bool> is_loaded{false};  ///< whether `committed` is set
  std::atomic<cache_state> in_cache{cache_state::absent};
  std::atomic<std::size_t> cached_bytes{0};  ///< what the lock_cache has charged for this lock
  aggregate_state committed = {};
  /// The state with all intents applied. It is empty if it must be computed again.
  aggregate_state pending = {};
  std::vector<intent*> intents = {};
  std::size_t exclusive = 0;  ///< how many of the intents cannot share the aggregate with other transactions
  std::uint64_t added = 0;    ///< the number of intents that have ever been added
  std::uint64_t resets = 0;   ///< how often `pending` has been reset
  std::vector<std::shared_ptr<const read_lock>> readers = {};
  queue waiting = {};

  void reset_pending() {
    pending = {};
    ++resets;
  }
};
using lock_ptr = std::shared_ptr<aggregate_lock>;

/// A snapshot of an aggregate's lock, from the viewpoint of one transaction. Only the entity that takes the snapshot may add intents and
/// read locks to the aggregate (see decision_latch). So while that entity decides a command, existing intents and read locks may disappear,
/// but no new ones appear.
struct lock_view {
  bool has_own = false;       ///< the transaction itself has intents here
  bool has_others = false;    ///< other transactions have intents here
  bool is_exclusive = false;  ///< another transaction has an intent here that cannot share the aggregate
  bool has_readers = false;   ///< some transaction has a read lock here
  std::uint64_t added = 0;
};

}  // namespace crema::actors
