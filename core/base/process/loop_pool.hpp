// Runs many event loops on a few threads (docs/adr/0138).
//
// The loops that are due take their steps in rounds, in the order in which they became due. A step that blocks holds up only its own loop:
// another thread replaces the blocked one, which ends after that step.
//
// Thread-safe.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include "core/base/process/event_loop.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/wake_batch.hpp"

namespace crema::process {

class loop_pool : public std::enable_shared_from_this<loop_pool> {
 public:
  struct options {
    std::string name;  ///< of its threads
    std::size_t threads = 1;
    std::chrono::milliseconds step_time_max{50};  ///< then its thread is replaced, if another loop is due
    /// Defers the steps' wake-ups to the end of their round (wake_batch.hpp). A step must then call before_blocking() before it waits for
    /// another thread.
    bool batches_wake_ups = false;
    bool is_background = false;  ///< see schedule_as_batch()
  };

  /// Each loop shares the ownership, so make it with std::make_shared.
  explicit loop_pool(options o);
  ~loop_pool();
  loop_pool(const loop_pool&) = delete;
  loop_pool& operator=(const loop_pool&) = delete;

  /// The step function returns times of the steady clock. The first step follows the first wake().
  std::unique_ptr<event_loop> make_loop(event_loop::step_function step);

  /// Runs the calling thread's deferred wake-ups. If the thread is one of a pool, it is replaced at once.
  static void before_blocking();

  /// By the watchdog's thread. Returns whether a step is taking long.
  bool supervise();

 private:
  class loop;
  struct worker {
    loop_pool* pool = nullptr;
    instant busy_since = instant::max();
    bool is_replaced = false, has_ended = false;
    std::thread thread = {};
  };

  void work(worker& w);
  loop* take(unique_lock& lock) REQUIRES(mutex_);
  void run(worker& w, loop& l, unique_lock& lock) REQUIRES(mutex_);
  void sleep(unique_lock& lock) REQUIRES(mutex_);
  void enqueue(loop& l) REQUIRES(mutex_);
  void set_timer(loop& l, instant at) REQUIRES(mutex_);
  void hire() REQUIRES(mutex_);
  void replace(worker& w) REQUIRES(mutex_);

  static constinit inline thread_local worker* current = nullptr;

  const options options_;
  const std::shared_ptr<std::condition_variable> called_ =
      std::make_shared<std::condition_variable>();  // a wake_batch may outlive the pool
  mutex mutex_;
  std::condition_variable step_ended_;
  std::list<worker> workers_ GUARDED_BY(mutex_);
  std::deque<loop*> due_ GUARDED_BY(mutex_);
  std::size_t left_in_round_ GUARDED_BY(mutex_) = 0;  // of the first due loops
  std::set<std::pair<instant, loop*>> timers_ GUARDED_BY(mutex_);
  wake_batch::wake_ups deferred_ GUARDED_BY(mutex_);
  std::size_t loops_ GUARDED_BY(mutex_) = 0, sleepers_ GUARDED_BY(mutex_) = 0;
  instant wakes_at_ GUARDED_BY(mutex_) = instant::max();  // one of the sleepers
  bool has_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::process
