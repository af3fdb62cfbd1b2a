#include "core/base/process/worker_pool.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/watchdog.hpp"
#include "core/base/process/watched_thread.hpp"

namespace crema::process {

namespace {

// The watchdog samples each worker periodically. These numbers of samples decide when a slow worker is replaced by a new thread:
// - A worker of the shared queue: after `slow_samples` consecutive samples in steps of one group, even if each step is short.
// - A worker of an isolated group (a slow group that has its own threads): after `long_step_samples` samples in a single step. More threads
//   help such a group only if its steps are blocked.
constexpr std::uint32_t slow_samples = 4, long_step_samples = 2;
constexpr std::chrono::seconds isolation_min{1};
constexpr int nice_of_slow = 10, nice_of_lost = 19;  // nice values that give a thread about 1/10 and 1/70 of a normal thread's CPU share

}  // namespace

worker_pool::worker_pool(std::string name) : shared_(subpools_.emplace_back(std::move(name))) {}

void worker_pool::add_group(const std::string& name) {
  const lock_guard lock(mutex_);
  assert_that(workers_.empty(), "groups are added before a pool starts");
  subpools_.emplace_back(shared_.name + ":" + name);
}

void worker_pool::start(std::size_t workers) {
  watchdog::add(*this);
  const lock_guard lock(mutex_);
  shared_.workers_wanted = workers;
  add_workers(shared_);
}

void worker_pool::stop() {
  prepare_to_stop(this);
  await_jobs_of(this);
  unique_lock lock(mutex_);
  has_stopped_ = true;
  for (auto& l : subpools_)
    while (!l.sleepers.empty()) wake_one(l);
  lock.unlock();
  watchdog::remove(*this);
  lock.lock();
  auto ending = std::exchange(workers_, {});
  lock.unlock();
  for (auto& w : ending) w.thread.join();
}

void worker_pool::prepare_to_stop(const void* owner) {
  const lock_guard lock(mutex_);
  stopping_since_.try_emplace(owner, std::chrono::steady_clock::now());
}

std::chrono::steady_clock::duration worker_pool::stopping_time(const void* owner) const {
  const lock_guard lock(mutex_);
  const auto since = stopping_since_.find(owner);
  return since == stopping_since_.end() ? std::chrono::seconds(0) : std::chrono::steady_clock::now() - since->second;
}

void worker_pool::await_jobs_of(const void* owner) {
  unique_lock lock(mutex_);
  ++awaiting_jobs_;
  job_ended_.wait(lock, [&]() REQUIRES(mutex_) { return has_stopped_ || !has_jobs_of(owner); });
  --awaiting_jobs_;
  stopping_since_.erase(owner);
  lock.unlock();
  watchdog::forget_owner(owner);
}

bool worker_pool::has_jobs_of(const void* owner) const {
  const auto is_its = [&](job j) { return j != nullptr && owner_of(j) == owner; };
  const auto has_one = [&](const worker& w) { return (w.running != nullptr && w.watched->owner() == owner) || is_its(w.next); };
  return std::ranges::any_of(workers_, has_one) ||
         std::ranges::any_of(subpools_, [&](const subpool& l) { return std::ranges::any_of(l.queue, is_its); });
}

[[gnu::flatten]] void worker_pool::submit(job j) {
  const bool is_shared_worker = current != nullptr && current->pool == this && current->home == nullptr;
  if (is_shared_worker && !current->is_replaced.load(std::memory_order_relaxed) && current->next.load(std::memory_order_relaxed) == nullptr)
    return current->next.store(j, std::memory_order_release);
  unique_lock lock(mutex_);
  enqueue(shared_, j, lock);
}

// Queues a job and releases the lock. A worker of the shared queue is notified only after the unlock; otherwise the worker would wake up
// and immediately block on the mutex. The worker may exit before the notification, so this function holds a shared pointer to the worker's
// condition variable.
void worker_pool::enqueue(subpool& to, job j, unique_lock& lock) {
  to.queue.push_back(j);
  if (&to != &shared_) {
    to.queued_at.push_back(std::chrono::steady_clock::now());
    wake_one(to);
  }
  if (&to != &shared_ || to.sleepers.empty()) return lock.unlock(mutex_);
  auto* const sleeper = to.sleepers.back();
  to.sleepers.pop_back();
  sleeper->is_notified = true;
  const auto wakes = sleeper->wakes;
  lock.unlock(mutex_);
  wakes->notify_one();
}

void worker_pool::wake_one(subpool& in) {
  if (in.sleepers.empty()) return;
  in.sleepers.back()->is_notified = true;
  in.sleepers.back()->wakes->notify_one();
  in.sleepers.pop_back();
}

// The slow path of may_continue(). The jobs of an isolated (slow) group take turns after each unit of work, so that one slow job does not
// hold up the group's other jobs.
bool worker_pool::may_continue_slowly(worker& w, group_id group) const noexcept {
  if (w.is_replaced) return false;
  return w.home != nullptr ? !std::exchange(w.has_worked, true) : !subpools_[group].is_isolated;
}

// The main function of a worker thread. If the thread returns from a step that the watchdog has abandoned, it must not touch `w` or the
// pool: `w` has been destroyed, and the pool may have been too.
void worker_pool::work(worker& w) {
  schedule_as_batch();
  current = &w;
  if (watched_thread watched(subpool_of(w).name, this); !watched.run([&] { run_jobs(w, watched); })) {
    current = nullptr;
    return;
  }
  const lock_guard lock(mutex_);
  w.has_ended = true;
}

[[gnu::flatten]] void worker_pool::run_jobs(worker& w, watched_thread& watched) {
  unique_lock lock(mutex_);
  w.watched = &watched;
  while (auto* const j = next_job(w, lock)) {
    lock.unlock();
    w.group.store(no_group, std::memory_order_relaxed);
    w.has_worked = false;
    const bool runs_again = run(j);
    if (runs_again) {
      unique_lock again(mutex_);
      if (auto* const woken = w.next.exchange(nullptr)) {
        shared_.queue.push_back(woken);
        wake_one(shared_);
      }
      auto& own = subpools_[w.group];
      enqueue(own.is_isolated ? own : shared_, j, again);
    }
    lock.lock();
  }
  w.watched = nullptr;
}

// Waits for the worker's next job. Returns null if the worker must exit.
worker_pool::job worker_pool::next_job(worker& w, unique_lock& lock) {
  auto& own = subpool_of(w);
  if (awaiting_jobs_ > 0) job_ended_.notify_all();
  if (auto* const next = w.next.exchange(nullptr, std::memory_order_relaxed)) {
    if (own.queue.empty() && !w.is_replaced) return begin(w, next);
    own.queue.push_back(next);
  }
  w.running = nullptr;
  if (w.is_replaced) {
    --w.slowed_by->replaced;
    wake_one(own);
    return nullptr;
  }
  while (!has_stopped_ && own.queue.empty() && own.workers <= own.workers_wanted) {
    w.is_notified = false;
    own.sleepers.push_back(&w);
    w.wakes->wait(lock, [&w] { return w.is_notified; });
  }
  if (has_stopped_ || own.queue.empty()) {
    --own.workers;
    return nullptr;
  }
  begin(w, own.queue.front());
  own.queue.pop_front();
  if (w.home != nullptr) own.queued_at.pop_front();
  return w.running;
}

worker_pool::job worker_pool::begin(worker& w, job j) const noexcept {
  w.watched->set_owner(owner_of(j));
  return w.running = j;
}

bool worker_pool::runs_only_caller() const {
  const lock_guard lock(mutex_);
  return shared_.queue.empty() && shared_.sleepers.size() + 1 >= shared_.workers;
}

worker_pool::backlog worker_pool::backlog_of(group_id group) const {
  if (isolated_.load(std::memory_order_relaxed) == 0) return {};
  const lock_guard lock(mutex_);
  const auto& own = subpools_[group];
  return own.queue.empty() ? backlog{} : backlog{own.queue.size(), std::chrono::steady_clock::now() - own.queued_at.front()};
}

void worker_pool::supervise() {
  const lock_guard lock(mutex_);
  if (has_stopped_) return;
  const auto now = std::chrono::steady_clock::now();
  for (auto& l : subpools_) l.spinning = 0;
  for (auto at = workers_.begin(); at != workers_.end();) {
    if (at->has_ended) at->thread.join();
    if (at->running != nullptr) supervise(*at, now);
    at = at->has_ended ? workers_.erase(at) : std::next(at);
  }
  for (auto& l : subpools_) {
    if (l.is_isolated && l.queue.empty() && now - l.slow_at >= isolation_min) {
      l.is_isolated = false;
      --isolated_;
      l.workers_wanted = 0;
      while (!l.sleepers.empty()) wake_one(l);
    }
    if (l.workers < l.workers_wanted) add_workers(l);
  }
}

void worker_pool::supervise(worker& w, std::chrono::steady_clock::time_point now) {
  const auto group = w.group.load(std::memory_order_relaxed);
  w.samples_in_group = std::exchange(w.sampled_group, group) == group ? std::min(w.samples_in_group + 1, w.watched->samples_in_steps()) : 1;
  const bool is_slow = w.samples_in_group >= slow_samples;
  const bool is_in_long_step = w.watched->samples_in_this_step() >= long_step_samples;
  if (!w.is_replaced && (w.home == nullptr ? is_slow : is_in_long_step)) mark_replaced(w);
  if (w.is_replaced && w.watched->is_spinning()) {
    w.watched->demote(nice_of_slow);
    if (w.watched->step_age() < watchdog::stuck_after) ++w.slowed_by->spinning;
  }
  if (auto* const next = w.is_replaced ? w.next.exchange(nullptr) : nullptr) {
    shared_.queue.push_back(next);
    wake_one(shared_);
  }
  if (group == no_group || !(is_slow || w.is_replaced)) return;
  auto& own = subpools_[group];
  own.slow_at = now;
  own.workers_wanted = std::max<std::size_t>(1, shared_.workers_wanted / 2);
  if (!own.is_isolated.exchange(true)) ++isolated_;
}

void worker_pool::mark_replaced(worker& w) {
  w.is_replaced = true;
  --subpool_of(w).workers;
  w.slowed_by = &subpools_[w.group];
  ++w.slowed_by->replaced;
}

// After start(), only the watchdog's thread may call this function. A worker must not, because its priority may have been lowered, and a
// new thread inherits the priority of its creator.
void worker_pool::add_workers(subpool& in) {
  const auto has_room = [&] { return in.workers + in.replaced < threads_per_group_max && in.spinning < 2 * shared_.workers_wanted; };
  while (in.workers < in.workers_wanted && (&in == &shared_ || has_room())) {
    auto& w = workers_.emplace_back(this, &in == &shared_ ? nullptr : &in);
    try {
      w.thread = std::thread([this, &w] { work(w); });
      // No thread could be started; the next call of supervise() tries again.
    } catch (const std::system_error&) { return workers_.pop_back(); }
    ++in.workers;
  }
}

void worker_pool::replace(const watched_thread& lost, const std::string& report) {
  lost.demote(nice_of_lost);
  unique_lock lock(mutex_);
  const auto at = std::ranges::find(workers_, &lost, &worker::watched);
  if (!at->is_replaced) mark_replaced(*at);
  lock.unlock();
  on_abandoned(at->running, report);
  lock.lock();
  --at->slowed_by->replaced;
  at->thread.detach();
  workers_.erase(at);
  job_ended_.notify_all();
}

}  // namespace crema::process
