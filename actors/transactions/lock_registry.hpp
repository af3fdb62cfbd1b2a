#pragma once

#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "actors/dispatch/ask_batch.hpp"
#include "actors/transactions/lock_cache.hpp"
#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// Finds the lock of an aggregate by its address, and keeps recently used locks in memory. What a lock holds is the kernel's matter. There
/// is one registry per shard. Thread-safe; its mutexes may be taken while that of the transaction_manager is held.
class lock_registry {
 public:
  explicit lock_registry(const step_dependencies& shared);

  /// Returns the aggregate's lock, or null if it has no lock. If the address has a key, the lock is found by the key instead of the id.
  lock_ptr find(const storage::address& a);
  /// Applies find() to the receivers of these asks, and begins to fetch the locks into the processor's cache. The cache misses of a whole
  /// batch then overlap.
  std::vector<lock_ptr> find_all(std::span<const ask_batch::entry> asks);
  /// Whether any context declares that it sends asks to the context `context`. If so, each aggregate of `context` has a lock whenever its
  /// state is in memory. So if such an aggregate has no lock, the store has its latest state, and any entity may load that state to decide
  /// a batch of asks.
  bool is_asked(std::uint16_t context) const noexcept { return is_asked_[context] != 0; }
  /// Returns the aggregate's lock, and creates it if it does not exist. A new lock gets the state `committed`, which may be empty. Returns
  /// null if the partition that `guard` names has been restarted since, so that the caller is obsolete.
  lock_ptr make(const storage::address& a, const aggregate_state& committed, const fence& guard);
  /// Like make(), for an entity that decides a batch of asks. The caller reads evictions() before it looks up the aggregate's id by its
  /// key, and passes that value as `evictions`. Returns null if evictions() has changed since. An erasure of personal data may then have
  /// given the key to another id, so the id that the caller found may be stale.
  lock_ptr make_unless_evicted(const storage::address& a, std::uint64_t evictions);
  std::vector<lock_ptr> all();

  /// Keeps the lock in the shard's cache, which holds up to runtime_settings::cached_bytes_max. `state` is the aggregate's latest state.
  void keep(const lock_ptr& lock, const aggregate_state& state);
  /// Empties the cache if it has not been used for the time runtime_settings::idle. Call this periodically.
  void drop_idle_cache() { cache_.drop_if_idle(shared_.time.steady_ms(), shared_.settings.idle.count()); }
  /// Drops from the cache those of `aggregates` (pairs of context and id) that belong to the partition `where`. Returns false if one of
  /// these aggregates still has a lock, because something else refers to it.
  bool evict(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::outbox_queue where);
  /// Drops all aggregates of the partition `where` from the cache.
  void evict_all(storage::outbox_queue where);
  /// Counts the calls of evict().
  std::uint64_t evictions() const noexcept { return evictions_; }
  void clear();

 private:
  struct address_hash {
    std::size_t operator()(const storage::address& a) const noexcept;
  };
  struct same_aggregate {
    bool operator()(const storage::address& a, const storage::address& b) const noexcept;
  };

  lock_ptr find_or_make(const storage::address& a, const aggregate_state& committed, lock_ptr& replaced) REQUIRES(mutex_);

  const step_dependencies& shared_;
  std::vector<std::uint8_t> is_asked_;  // by context
  std::atomic<std::uint64_t> evictions_{0};
  adaptive_mutex mutex_;
  boost::unordered_flat_map<storage::address, std::weak_ptr<aggregate_lock>, address_hash, same_aggregate> locks_ GUARDED_BY(mutex_);
  // Declared after locks_, so that it is destroyed first: a lock removes itself from locks_ when it is destroyed.
  lock_cache cache_;
};

}  // namespace crema::actors
