#include "actors/transactions/locks/lock_cache.hpp"

#include <utility>

namespace crema::actors {

using cache_state = aggregate_lock::cache_state;

// Here and in drop_if(), the variable that receives the removed locks is declared before the guard, so that those locks are destroyed after
// the mutex is released.
void lock_cache::keep(const lock_ptr& lock, std::size_t capacity) {
  if (!was_used_.load(std::memory_order_relaxed)) was_used_ = true;
  auto seen = lock->in_cache.load(std::memory_order_relaxed);
  if (seen == cache_state::present) lock->in_cache.compare_exchange_strong(seen, cache_state::used_again);
  if (seen != cache_state::absent || capacity == 0) return;

  lock_ptr replaced;
  const lock_guard held(mutex_);
  if (!lock->in_cache.compare_exchange_strong(seen, cache_state::present)) return;
  if (locks_.size() < capacity) return locks_.push_back(lock);
  for (auto left = locks_.size(); left > 0 && locks_[hand_ %= locks_.size()]->in_cache == cache_state::used_again; --left)
    locks_[hand_++]->in_cache = cache_state::present;
  replaced = std::exchange(locks_[hand_++ % locks_.size()], lock);
  replaced->in_cache = cache_state::absent;
}

void lock_cache::drop_if(const std::function<bool(const aggregate_lock&)>& matches) {
  std::vector<lock_ptr> before;
  const lock_guard held(mutex_);
  before.swap(locks_);
  for (auto& lock : before) {
    if (matches(*lock))
      lock->in_cache = cache_state::absent;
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
