#include "actors/transactions/lock_cache.hpp"

#include <utility>
#include <vector>

namespace crema::actors {

using cache_state = aggregate_lock::cache_state;

// Here and in drop_if(), the variable that receives the removed locks is declared before the guard, so that those locks are destroyed after
// the mutex is released.
void lock_cache::keep(const lock_ptr& lock, std::size_t bytes, std::size_t bytes_max) {
  if (!was_used_.load(std::memory_order_relaxed)) was_used_ = true;
  auto seen = lock->in_cache.load(std::memory_order_relaxed);
  if (seen == cache_state::present) lock->in_cache.compare_exchange_strong(seen, cache_state::used_again);
  if (seen == cache_state::absent ? bytes > bytes_max : bytes == lock->cached_bytes.load(std::memory_order_relaxed)) return;

  std::vector<lock_ptr> removed;
  const lock_guard held(mutex_);
  bytes_ = bytes_ - lock->cached_bytes.exchange(bytes) + bytes;
  // The new lock is appended last, so that it is not the one to make room.
  const bool is_new = lock->in_cache == cache_state::absent;
  for (auto second_chances = locks_.size(); bytes_ > bytes_max && !locks_.empty(); locks_.pop_front()) {
    auto oldest = std::move(locks_.front());
    if (second_chances > 0 && oldest->in_cache == cache_state::used_again && oldest->cached_bytes <= bytes_max) {
      --second_chances;
      oldest->in_cache = cache_state::present;
      locks_.push_back(std::move(oldest));
    } else {
      uncharge(*oldest);
      removed.push_back(std::move(oldest));
    }
  }
  if (!is_new) return;
  if (bytes_ > bytes_max) return uncharge(*lock);  // it has outgrown the cache, and another thread has just removed it
  lock->in_cache = cache_state::present;
  locks_.push_back(lock);
}

void lock_cache::uncharge(aggregate_lock& lock) {
  lock.in_cache = cache_state::absent;
  bytes_ -= lock.cached_bytes.exchange(0);
}

void lock_cache::drop_if(const std::function<bool(const aggregate_lock&)>& matches) {
  std::deque<lock_ptr> before;
  const lock_guard held(mutex_);
  before.swap(locks_);
  for (auto& lock : before) {
    if (matches(*lock))
      uncharge(*lock);
    else
      locks_.push_back(std::move(lock));
  }
}

void lock_cache::drop_if_idle(std::int64_t now_ms, std::int64_t idle_ms) {
  if (was_used_.exchange(false))
    used_ms_ = now_ms;
  else if (now_ms - used_ms_ >= idle_ms)
    drop_if([](const aggregate_lock&) { return true; });
}

}  // namespace crema::actors
