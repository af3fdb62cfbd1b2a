#include "core/base/process/watchdog.hpp"

#include <algorithm>
#include <condition_variable>
#include <list>
#include <optional>
#include <thread>
#include <utility>

#include "core/base/process/loop_pool.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/quarantine.hpp"
#include "core/base/process/watched_thread.hpp"
#include "core/base/process/worker_pool.hpp"

namespace crema::process {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds busy_interval{5}, idle_interval{100}, idle_after{1000};
// How long the watchdog waits for a stuck thread's stack trace. The trace may never arrive, because the thread may block signals or wait in
// the kernel.
constexpr milliseconds stack_wait_max{500};

class watch {
 public:
  struct thread_entry {
    watched_thread* thread;
    std::optional<stuck_step> stuck = {};
  };
  struct lost_thread {
    stuck_step step;
    const void* owner;  // the owner of the job that ran the step; null after the owner was destroyed
    const watched_thread* thread;
    std::uint64_t names, identity;  // hashes that identify the step, as in quarantine::entry
  };

  watch() {
    std::thread([this] { run(); }).detach();
  }

  crema::mutex mutex;  // must be locked before the mutex of any pool
  watchdog::settings settings GUARDED_BY(mutex);
  std::list<thread_entry> threads GUARDED_BY(mutex);
  std::vector<worker_pool*> pools GUARDED_BY(mutex);
  std::vector<loop_pool*> loop_pools GUARDED_BY(mutex);
  std::vector<lost_thread> lost GUARDED_BY(mutex);
  bool is_exhausted GUARDED_BY(mutex) = false;
  std::condition_variable has_lost;

 private:
  [[noreturn]] void run() {
    name_thread("watchdog");
    auto last = std::chrono::steady_clock::now();
    for (milliseconds quiet{0};;) {
      std::this_thread::sleep_for(quiet < idle_after ? busy_interval : idle_interval);
      const auto passed = std::chrono::floor<milliseconds>(std::chrono::steady_clock::now() - last);
      last += passed;
      const auto elapsed = std::min(passed, idle_interval);
      quiet += elapsed;
      const lock_guard lock(mutex);
      for (auto at = threads.begin(); at != threads.end();) {
        if (at->thread->sample(elapsed)) quiet = {};
        at = is_lost(*at) ? threads.erase(at) : std::next(at);
      }
      for (auto* const pool : pools) pool->supervise();
      for (auto* const pool : loop_pools)
        if (pool->supervise()) quiet = {};
    }
  }

  bool is_lost(thread_entry& e) REQUIRES(mutex) {
    auto& thread = *e.thread;
    const bool is_in_the_way = thread.samples_in_steps() > 1 && thread.pool() != nullptr && !thread.is_in_critical_section() &&
                               thread.pool()->stopping_time(thread.owner()) >= settings.step_timeout;
    if (!is_in_the_way && thread.step_age() < std::min(watchdog::stuck_after, settings.step_timeout)) {
      e.stuck.reset();
      return false;
    }
    const bool was_reported = std::exchange(e.stuck, thread.describe_step()).has_value();
    if (e.stuck && !was_reported && settings.on_stuck) settings.on_stuck(*e.stuck);
    // A step that has received almost no processor time does not time out. Such a step may be slow only because the worker pool has lowered
    // the priority of the step's thread.
    const bool has_timed_out = thread.step_age() >= settings.step_timeout + (e.stuck ? milliseconds(0) : stack_wait_max) &&
                               !thread.is_starved(settings.step_timeout / 20);
    const auto* const label = has_timed_out || is_in_the_way ? thread.abandon_step() : nullptr;
    if (label == nullptr) return false;
    abandon(e, *label, has_timed_out);
    return true;
  }

  void abandon(thread_entry& e, const step_label& label, bool has_timed_out) REQUIRES(mutex) {
    auto step = e.stuck.value_or(stuck_step::of(label, {}));
    step.is_abandoned = true;
    if (settings.on_stuck) settings.on_stuck(step);
    const auto pool = std::ranges::find(pools, e.thread->pool());
    if (pool == pools.end() || e.thread->is_in_critical_section()) return e.thread->abort_step();
    const auto report = step.name() + " did not return within " + std::to_string(settings.step_timeout.count()) +
                        " ms (runtime.stepTimeoutMs). Stack trace:" + step.stack_text();
    const auto names = quarantine::names_of(label);
    if (has_timed_out) quarantine::add({quarantine::build_id(), names, label.identity, report, label.sender});
    lost.push_back({std::move(step), e.thread->owner(), e.thread, names, label.identity});
    (*pool)->replace(*e.thread, report);
    has_lost.notify_all();
    if (lost.size() == watchdog::lost_threads_max && !std::exchange(is_exhausted, true) && settings.on_exhausted) settings.on_exhausted();
  }
};

// The object is never destroyed, because its thread runs until the process exits.
watch& the_watch() {
  static auto* const only = new watch;
  return *only;
}

}  // namespace

void watchdog::configure(settings s) {
  const lock_guard lock(the_watch().mutex);
  the_watch().settings = std::move(s);
}

std::vector<stuck_step> watchdog::stuck_steps(const void* owner) {
  std::vector<stuck_step> all;
  const lock_guard lock(the_watch().mutex);
  for (const auto& e : the_watch().threads)
    if (e.stuck && (owner == nullptr || owner == e.thread->owner())) all.push_back(*e.stuck);
  for (const auto& l : the_watch().lost)
    if (owner == nullptr || owner == l.owner) all.push_back(l.step);
  return all;
}

std::size_t watchdog::lost_threads() {
  const lock_guard lock(the_watch().mutex);
  return the_watch().lost.size();
}

bool watchdog::is_exhausted() {
  const lock_guard lock(the_watch().mutex);
  return the_watch().is_exhausted;
}

void watchdog::recover_thread(const watched_thread& thread) {
  auto& w = the_watch();
  unique_lock lock(w.mutex);
  while (std::ranges::count(w.lost, &thread, &watch::lost_thread::thread) == 0) w.has_lost.wait(lock);
  const auto own = std::ranges::find(w.lost, &thread, &watch::lost_thread::thread);
  quarantine::record_return(own->names, own->identity);
  if (w.settings.on_recovered) w.settings.on_recovered(own->step);
  w.lost.erase(own);
}

void watchdog::add(watched_thread& thread) {
  const lock_guard lock(the_watch().mutex);
  the_watch().threads.push_back({&thread});
}

void watchdog::remove(watched_thread& thread) {
  const lock_guard lock(the_watch().mutex);
  the_watch().threads.remove_if([&](const auto& e) { return e.thread == &thread; });
}

void watchdog::add(worker_pool& pool) {
  const lock_guard lock(the_watch().mutex);
  the_watch().pools.push_back(&pool);
}

void watchdog::remove(worker_pool& pool) {
  const lock_guard lock(the_watch().mutex);
  std::erase(the_watch().pools, &pool);
}

void watchdog::add(loop_pool& pool) {
  const lock_guard lock(the_watch().mutex);
  the_watch().loop_pools.push_back(&pool);
}

void watchdog::remove(loop_pool& pool) {
  const lock_guard lock(the_watch().mutex);
  std::erase(the_watch().loop_pools, &pool);
}

void watchdog::forget_owner(const void* owner) {
  const lock_guard lock(the_watch().mutex);
  for (auto& l : the_watch().lost)
    if (l.owner == owner) l.owner = nullptr;
}

}  // namespace crema::process
