#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <vector>

#include "actors/transactions/aggregate_state.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct chain;
struct intent;

/// An aggregate that takes part in the chains of others. While this exists, it has the aggregate's state, because any actor may commit a
/// chain. It lasts while the aggregate's entity, an intent or a record that is not durable refers to it. Only transaction_manager uses the
/// members that are not constant.
struct aggregate_lock {
  /// What its entity has last said about the deliveries that wait for it.
  struct queue {
    std::size_t size = 0;
    std::shared_ptr<chain> oldest = {};    ///< of the asks among them
    std::shared_ptr<chain> deciding = {};  ///< set: the entity waits for its own partners in this chain
  };

  const storage::address subject;
  aggregate_state committed = {};
  aggregate_state pending = {};  ///< with all intents applied; not loaded if that must be computed again
  std::vector<intent*> intents = {};
  std::size_t exclusive = 0;  ///< of those, the ones that may not overlap
  std::uint64_t added = 0;    ///< intents, ever
  std::uint64_t resets = 0;   ///< of `pending`
  std::atomic<std::uint64_t> released{0};
  queue waiting = {};
  caf::actor waiter = {};  ///< to be told of the next release
};
using lock_ptr = std::shared_ptr<aggregate_lock>;

/// A lock at one moment, as a chain sees it.
struct lock_view {
  bool has_own = false;       ///< intents of that chain
  bool has_others = false;    ///< intents of other chains
  bool is_exclusive = false;  ///< one of the others may not overlap
  std::uint64_t added = 0;
};

}  // namespace crema::actors
