#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "actors/transactions/locks/decision_latch.hpp"
#include "actors/transactions/steps/aggregate_state.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct chain;
struct intent;
struct read_lock;

/// An aggregate that can take part in the transactions of others, or is cached. While this exists, it has the aggregate's state, because
/// any actor may commit a transaction. It lasts while an entity, an intent, a read lock, a record that is not durable or the lock_cache
/// refers to it. Only transaction_manager uses the members that are neither constant nor atomic.
struct aggregate_lock {
  /// What its entity has last said about the commands that wait for it, for reports.
  struct queue {
    std::size_t size = 0;
    std::shared_ptr<chain> oldest = {};    ///< of the asks among them
    std::shared_ptr<chain> deciding = {};  ///< set: the entity waits for its own participants in this transaction
  };

  enum class cache_state : std::uint8_t { absent, present, used_again };

  const storage::address subject;
  decision_latch latch = {};
  std::atomic<bool> is_loaded{false};  ///< whether `committed` is set
  std::atomic<cache_state> in_cache{cache_state::absent};
  aggregate_state committed = {};
  aggregate_state pending = {};  ///< with all intents applied; not loaded if that must be computed again
  std::vector<intent*> intents = {};
  std::size_t exclusive = 0;  ///< how many of the intents may not overlap
  std::uint64_t added = 0;    ///< intents, ever
  std::uint64_t resets = 0;   ///< of `pending`
  std::vector<std::shared_ptr<const read_lock>> readers = {};
  queue waiting = {};

  void reset_pending() {
    pending = {};
    ++resets;
  }
};
using lock_ptr = std::shared_ptr<aggregate_lock>;

/// A lock at one moment, as a transaction sees it. Only the holder of the latch adds intents and readers, so they can only become fewer
/// while that entity decides.
struct lock_view {
  bool has_own = false;       ///< intents of that transaction
  bool has_others = false;    ///< intents of other transactions
  bool is_exclusive = false;  ///< an intent of another transaction may not overlap
  bool has_readers = false;   ///< of any transaction
  std::uint64_t added = 0;
};

}  // namespace crema::actors
