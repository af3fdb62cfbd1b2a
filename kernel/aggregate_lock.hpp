#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <crema/principal.hpp>
#include "kernel/aggregate_state.hpp"
#include "kernel/decision_latch.hpp"
#include "storage/layout/record.hpp"

namespace crema::kernel {

struct transaction;
struct intent;
struct read_lock;
using transaction_ptr = std::shared_ptr<transaction>;
using read_lock_ptr = std::shared_ptr<const read_lock>;

/// The lock table's entry for one aggregate: its intents, its readers and its state. An aggregate has this entry if it can take part in the
/// transactions of other aggregates, or if it is cached. The entry holds the authoritative state, because the actor that commits a
/// transaction is usually not the participant's own entity.
///
/// The entry exists as long as an entity, an intent, a read lock, a record that is not durable yet, or the lock_cache refers to it. The
/// members that are neither constant nor atomic are part of the shard's `protocol`.
struct aggregate_lock {
  /// A summary of the commands that wait for this aggregate. The aggregate's entity publishes it for reports.
  struct queue {
    std::size_t size = 0;
    transaction_ptr oldest = {};  ///< the transaction of the oldest waiting ask
    /// The transaction for which the aggregate's entity has made asks and is awaiting the replies; null if the entity awaits no reply.
    transaction_ptr deciding = {};
  };

  enum class cache_state : std::uint8_t { absent, present, used_again };

  const storage::address subject;
  decision_latch latch = {};
  std::atomic<bool> is_loaded{false};  ///< whether `committed` is set
  std::atomic<cache_state> in_cache{cache_state::absent};
  std::atomic<std::size_t> cached_bytes{0};      ///< what the lock_cache has charged for this lock
  std::atomic<std::uint64_t> cached_version{0};  ///< the version of the state for which `cached_bytes` was computed
  aggregate_state committed = {};
  /// The state with all intents applied. It is empty if it must be computed again.
  aggregate_state pending = {};
  /// The exclusive and prepared intents, in the order in which they must be recorded, and then the tentative ones.
  std::vector<intent*> intents = {};
  std::uint32_t exclusive = 0, prepared = 0;  ///< how many of the intents are in these stages
  /// The prepared intents form a *chain*. This counts the transactions that have joined it since it was last empty.
  std::uint32_t chain_length = 0;
  bool is_chain_closed = false;  ///< true if a transaction of the chain will not commit, so that none could commit behind it
  std::uint64_t added = 0;       ///< the number of intents that have ever been added
  std::uint64_t resets = 0;      ///< how often `pending` has been reset
  std::vector<read_lock_ptr> readers = {};
  queue waiting = {};

  void reset_pending() {
    pending = {};
    ++resets;
  }
};
using lock_ptr = std::shared_ptr<aggregate_lock>;

/// The shared lock that a reader holds. A reader is an ask that recorded nothing, or was rejected. The lock protects only the answer that
/// the reader received, not the aggregate's whole state. Rules are pure functions, so running the reader's rule on a new state shows
/// whether another transaction's step would change that answer. For example, a reader of a product's price does not block the orders that
/// change the product's stock.
struct read_lock {
  lock_ptr lock;
  transaction_ptr owner;
  /// The reader's command, which is run again to check whether a step changes its answer. It is empty if the rule also used replies or
  /// lookups, and so cannot be run again. Every step then counts as a change of the answer.
  value command;
  value answer;
  std::optional<rejection_kind> rejected;
  timestamp at;
  crema::principal principal;
};

/// A snapshot of an aggregate's lock, from the viewpoint of one transaction. Only the entity that takes the snapshot may add or prepare
/// intents and add read locks (see decision_latch). So while that entity decides a command, existing intents and read locks may disappear,
/// but no new ones appear.
struct lock_view {
  bool has_own = false;            ///< the transaction itself has intents here
  bool has_own_tentative = false;  ///< some of these are tentative
  bool has_own_final = false;      ///< some of these are exclusive or prepared
  bool has_others = false;         ///< other transactions have intents here
  bool is_exclusive = false;       ///< some of those are exclusive
  bool has_prepared = false;       ///< some of those are prepared
  /// The transaction's steps may be prepared behind those that are: the chain is open, and its coordinators are in the same shard as the
  /// transaction's. That shard's journal can then order the commits, without a message.
  bool may_join_chain = false;
  bool is_chain_long = false;  ///< the chain has been extended so often that waiting commands must get their turn
  bool has_readers = false;    ///< some transaction has a read lock here
  std::uint64_t added = 0;
};

}  // namespace crema::kernel
