#include "actors/transactions/lock_registry.hpp"

#include <algorithm>

#include "core/values/memory_bytes.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

lock_registry::lock_registry(const step_dependencies& shared) : shared_(shared), is_asked_(shared.system.contexts.size()) {
  for (const auto& asker : shared.system.contexts)
    for (const auto* const command : asker.asks)
      if (const auto* const receiver = shared.system.receiver_of(*command)) is_asked_[receiver->index] = 1;
}

std::size_t lock_registry::address_hash::operator()(const storage::address& a) const noexcept {
  return process::mix(a.key.empty() ? a.id : storage::checksum(a.key, 0), a.context);
}

bool lock_registry::same_aggregate::operator()(const storage::address& a, const storage::address& b) const noexcept {
  return a.context == b.context && a.key == b.key && (!a.key.empty() || a.id == b.id);
}

lock_ptr lock_registry::find(const storage::address& a) {
  const lock_guard table(mutex_);
  const auto at = locks_.find(a);
  return at == locks_.end() ? nullptr : at->second.lock();
}

std::vector<lock_ptr> lock_registry::find_all(std::span<const ask_batch::entry> asks) {
  std::vector<const std::weak_ptr<aggregate_lock>*> entries(asks.size());
  std::vector<lock_ptr> found(asks.size());
  {
    // Two loops, because an atomic instruction would wait for the cache misses of each lookup.
    const lock_guard table(mutex_);
    for (std::size_t i = 0; i < asks.size(); ++i)
      if (const auto at = locks_.find(asks[i].to); at != locks_.end()) entries[i] = &at->second;
    for (std::size_t i = 0; i < asks.size(); ++i)
      if (entries[i] != nullptr) found[i] = entries[i]->lock();
  }
  constexpr std::size_t cache_line_bytes = 64;
  for (const auto& lock : found)
    for (std::size_t at = 0; lock && at < sizeof(aggregate_lock); at += cache_line_bytes)
      __builtin_prefetch(reinterpret_cast<const char*>(lock.get()) + at, 1);
  return found;
}

// Measuring a state reads all its memory, so a state is measured once for each version.
void lock_registry::keep(const lock_ptr& lock, const aggregate_state& state) {
  auto bytes = lock->cached_bytes.load(std::memory_order_relaxed);
  if (bytes == 0 || lock->cached_version.load(std::memory_order_relaxed) != state.version) {
    bytes = lock_cache::entry_bytes + memory_bytes_of(state.fields);
    lock->cached_version.store(state.version, std::memory_order_relaxed);
  }
  cache_.keep(lock, bytes, shared_.settings.cached_bytes_max);
}

bool lock_registry::evict(const std::set<std::pair<std::uint16_t, std::uint64_t>>& aggregates, storage::outbox_queue where) {
  if (const auto at = aggregates.lower_bound({where.context, 0}); at == aggregates.end() || at->first != where.context) return true;
  const auto is_among = [&](const storage::address& a) {
    return a.context == where.context && aggregates.contains({a.context, a.id}) && shared_.locations.queue_of(a) == where;
  };
  cache_.drop_if([&](const aggregate_lock& lock) { return is_among(lock.subject); });
  const lock_guard table(mutex_);
  ++evictions_;
  return std::ranges::none_of(locks_, [&](const auto& lock) { return is_among(lock.first); });
}

void lock_registry::evict_all(storage::outbox_queue where) {
  cache_.drop_if([&](const aggregate_lock& lock) {
    return lock.subject.context == where.context && shared_.locations.queue_of(lock.subject) == where;
  });
}

// The lock table may still map the aggregate's key to an old lock, which has another aggregate id and is about to be destroyed. This
// function then replaces that entry, and returns the old lock in `replaced`. The caller must destroy `replaced` only after it has released
// mutex_, because the lock's deleter takes that mutex.
lock_ptr lock_registry::find_or_make(const storage::address& a, const aggregate_state& committed, lock_ptr& replaced) {
  if (const auto at = locks_.find(a); at != locks_.end()) {
    replaced = at->second.lock();
    if (replaced && replaced->subject.id == a.id) return std::move(replaced);
    locks_.erase(at);
  }
  lock_ptr lock(new aggregate_lock{a}, [this](const aggregate_lock* ended) {
    const std::unique_ptr<const aggregate_lock> owned(ended);
    const lock_guard table(mutex_);
    if (const auto at = locks_.find(ended->subject); at != locks_.end() && at->second.expired()) locks_.erase(at);
  });
  auto& recorded = shared_.contexts[a.context].recorded;
  lock->committed = committed;
  if (!committed.fields && !recorded.may_contain(a.id))
    lock->committed.fields = value::defaults_of(*shared_.system.contexts[a.context].state);
  lock->is_loaded.store(static_cast<bool>(lock->committed.fields), std::memory_order_relaxed);
  locks_.emplace(a, lock);
  // `recorded` has the ids of the aggregates that may have a record in the journal. In a context that receives no asks, a starting entity
  // looks for an existing lock only if the aggregate's id is in `recorded`. So add the id, to make the aggregate's next entity find this
  // lock.
  if (!is_asked(a.context)) recorded.add(a.id);
  return lock;
}

// The calling entity's fencing token is checked while mutex_ is held. After a restart, the aggregate's new entity starts only once
// the old entity's token has become invalid. So the new entity finds every lock that the old entity has created.
lock_ptr lock_registry::make(const storage::address& a, const aggregate_state& committed, const fence& guard) {
  lock_ptr replaced;
  const lock_guard table(mutex_);
  return shared_.journal.accepts(guard) ? find_or_make(a, committed, replaced) : nullptr;
}

lock_ptr lock_registry::make_unless_evicted(const storage::address& a, std::uint64_t evictions) {
  lock_ptr replaced;
  const lock_guard table(mutex_);
  return evictions == evictions_ ? find_or_make(a, {}, replaced) : nullptr;
}

std::vector<lock_ptr> lock_registry::all() {
  std::vector<lock_ptr> found;
  {
    const lock_guard table(mutex_);
    for (const auto& [subject, lock] : locks_) found.push_back(lock.lock());
  }
  std::erase(found, nullptr);
  return found;
}

void lock_registry::clear() {
  cache_.drop_if([](const aggregate_lock&) { return true; });
}

}  // namespace crema::actors
