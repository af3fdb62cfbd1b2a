#include "core/base/process/loop_pool.hpp"

#include <algorithm>
#include <optional>
#include <system_error>

#include "core/base/process/assertion.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/process/watched_thread.hpp"

namespace crema::process {

class loop_pool::loop final : public event_loop {
 public:
  loop(std::shared_ptr<loop_pool> pool, step_function of_loop) : step(std::move(of_loop)), pool_(std::move(pool)) {
    const lock_guard lock(pool_->mutex_);
    ++pool_->loops_;
  }
  ~loop() override { stop(); }

  void wake() override {
    unique_lock lock(pool_->mutex_);
    if (!is_due) pool_->enqueue(*this);
    if (!is_due || is_running || pool_->sleepers_ == 0) return;
    lock.unlock();
    wake_batch::wake(pool_->work_available_.get(), [called = pool_->work_available_] { called->notify_one(); });
  }

  void stop() override {
    unique_lock lock(pool_->mutex_);
    if (!std::exchange(is_stopped, true)) {
      --pool_->loops_;
      std::erase(pool_->due_, this);
      pool_->left_in_round_ = std::min(pool_->left_in_round_, pool_->due_.size());
      pool_->set_timer(*this, when_woken);
    }
    if (!is_running) return;
    lock.unlock();
    before_blocking();
    lock.lock();
    pool_->step_ended_.wait(lock, [this]() REQUIRES(pool_->mutex_) { return !is_running; });
  }

  const step_function step;
  // A loop that becomes due while its step is running is queued when that step returns.
  bool is_due GUARDED_BY(&loop_pool::mutex_) = false;
  bool is_running GUARDED_BY(&loop_pool::mutex_) = false, is_stopped GUARDED_BY(&loop_pool::mutex_) = false;
  instant timer GUARDED_BY(&loop_pool::mutex_) = when_woken;

 private:
  const std::shared_ptr<loop_pool> pool_;
};

loop_pool::loop_pool(options o) : options_(std::move(o)) {
  watchdog::add(*this);
  const lock_guard lock(mutex_);
  while (workers_.size() < options_.threads) add_worker();
}

loop_pool::~loop_pool() {
  watchdog::remove(*this);
  {
    const lock_guard lock(mutex_);
    has_stopped_ = true;
  }
  work_available_->notify_all();
  for (auto& w : workers_) w.thread.join();
}

std::unique_ptr<event_loop> loop_pool::make_loop(event_loop::step_function step) {
  return std::make_unique<loop>(shared_from_this(), std::move(step));
}

void loop_pool::enqueue(loop& l) {
  if (l.is_stopped) return;
  l.is_due = true;
  if (!l.is_running) due_.push_back(&l);
}

void loop_pool::set_timer(loop& l, instant at) {
  if (l.timer == at) return;
  timers_.erase({l.timer, &l});
  l.timer = at;
  if (at != event_loop::when_woken) timers_.emplace(at, &l);
}

void loop_pool::work(worker& w) {
  if (options_.is_background) schedule_as_batch();
  current = &w;
  {
    const watched_thread watched(options_.name);  // the watchdog must watch this thread, because a loop may run application code
    unique_lock lock(mutex_);
    while (auto* const l = w.is_replaced ? nullptr : next_due_loop(lock)) run(w, *l, lock);
    if (!due_.empty() || !timers_.empty() || !deferred_.empty()) work_available_->notify_one();
  }
  const lock_guard lock(mutex_);
  w.has_ended = true;
}

// Waits until a loop is due, and returns it. Returns null if the pool has stopped.
loop_pool::loop* loop_pool::next_due_loop(unique_lock& lock) {
  while (left_in_round_ == 0) {
    if (!deferred_.empty()) {
      auto ended = std::exchange(deferred_, {});
      lock.unlock(mutex_);
      wake_batch::run(std::move(ended));
      lock.lock(mutex_);
      continue;
    }
    if (has_stopped_) return nullptr;
    while (!timers_.empty() && timers_.begin()->first <= std::chrono::steady_clock::now()) {
      auto& l = *timers_.begin()->second;
      set_timer(l, event_loop::when_woken);
      if (!l.is_due) enqueue(l);
    }
    left_in_round_ = due_.size();
    if (due_.empty()) wait_for_work(lock);
  }
  --left_in_round_;
  auto* const next = due_.front();
  due_.pop_front();
  if (!due_.empty() && sleepers_ > 0) work_available_->notify_one();
  return next;
}

// Waits for work. Only one of the sleeping threads waits with a timeout for the next timer.
void loop_pool::wait_for_work(unique_lock& lock) {
  ++sleepers_;
  if (const auto next = timers_.empty() ? instant::max() : timers_.begin()->first; next < wakes_at_) {
    wakes_at_ = next;
    work_available_->wait_until(lock, next);
    if (wakes_at_ == next) wakes_at_ = instant::max();
  } else {
    work_available_->wait(lock);
  }
  --sleepers_;
}

void loop_pool::run(worker& w, loop& l, unique_lock& lock) {
  assert_that(!l.is_running && !l.is_stopped, "a loop runs one step at a time, and none after it has stopped");
  l.is_due = false;
  l.is_running = true;
  w.busy_since = std::chrono::steady_clock::now();
  lock.unlock(mutex_);
  std::optional<wake_batch> batch;
  if (options_.batches_wake_ups) batch.emplace();
  const auto next = l.step();
  lock.lock(mutex_);
  if (batch) batch->move_to(deferred_);
  w.busy_since = instant::max();
  l.is_running = false;
  if (l.is_stopped) return step_ended_.notify_all();
  set_timer(l, next == event_loop::at_once ? event_loop::when_woken : next);
  if (l.is_due || next == event_loop::at_once) enqueue(l);
}

void loop_pool::add_worker() {
  auto& w = workers_.emplace_back(worker{this});
  try {
    w.thread = std::thread([this, &w] { work(w); });
  } catch (...) {
    workers_.pop_back();
    throw;
  }
}

void loop_pool::replace(worker& w) try {
  if (w.is_replaced || loops_ <= 1) return;
  add_worker();
  w.is_replaced = true;
} catch (const std::system_error&) {}  // no thread could be started; the watchdog will try again

void loop_pool::before_blocking() {
  wake_batch::flush();
  if (current == nullptr) return;
  const lock_guard lock(current->pool->mutex_);
  current->pool->replace(*current);
}

bool loop_pool::supervise() {
  const lock_guard lock(mutex_);
  const auto now = std::chrono::steady_clock::now();
  const bool has_work = !due_.empty() || !deferred_.empty() || (!timers_.empty() && timers_.begin()->first <= now);
  bool has_long_step = false;
  for (auto at = workers_.begin(); at != workers_.end();) {
    const bool is_blocked = !at->is_replaced && at->busy_since < now - options_.step_time_max;
    if (is_blocked && has_work) sleepers_ > 0 ? work_available_->notify_one() : replace(*at);
    has_long_step = has_long_step || is_blocked;
    if (at->has_ended) at->thread.join();
    at = at->has_ended ? workers_.erase(at) : std::next(at);
  }
  return has_long_step;
}

}  // namespace crema::process
