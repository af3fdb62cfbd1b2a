// Runs many event loops on a few threads (ADR 138).
//
// The pool works in rounds. In each round, every loop that is due runs one step, in the order in which the loops became due. A step that
// blocks delays only its own loop: the pool starts a replacement thread, and the blocked thread exits after that step.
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
    std::string name;  ///< the name of the pool's threads
    std::size_t threads = 1;
    /// If one loop's step runs for longer than this while another loop is due, the pool replaces the blocked thread with a new thread.
    std::chrono::milliseconds step_time_max{50};
    /// If true, the wake-ups that a step sends to other threads are deferred until every due loop has run its step (wake_batch.hpp). In
    /// that case, a step must call before_blocking() before it waits for another thread.
    bool batches_wake_ups = false;
    bool is_background = false;  ///< whether the pool's threads get batch scheduling; see schedule_as_batch()
  };

  /// Create the pool with std::make_shared, because each loop shares the ownership of its pool.
  explicit loop_pool(options o);
  ~loop_pool();
  loop_pool(const loop_pool&) = delete;
  loop_pool& operator=(const loop_pool&) = delete;

  /// Creates a loop that calls `step`. `step` returns the steady-clock time at which it must be called next. The first call happens after
  /// the loop's first wake().
  std::unique_ptr<event_loop> make_loop(event_loop::step_function step);

  /// Call this before waiting for another thread. It sends the wake-ups that the calling thread has deferred. If the calling thread belongs
  /// to a loop pool, the pool also starts a replacement thread, so that the other loops keep running.
  static void before_blocking();

  /// Replaces blocked threads and joins threads that have exited. Called by the watchdog's thread. Returns whether a step has exceeded
  /// `step_time_max`.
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
  loop* next_due_loop(unique_lock& lock) REQUIRES(mutex_);
  void run(worker& w, loop& l, unique_lock& lock) REQUIRES(mutex_);
  void wait_for_work(unique_lock& lock) REQUIRES(mutex_);
  void enqueue(loop& l) REQUIRES(mutex_);
  void set_timer(loop& l, instant at) REQUIRES(mutex_);
  void add_worker() REQUIRES(mutex_);
  void replace(worker& w) REQUIRES(mutex_);

  static constinit inline thread_local worker* current = nullptr;

  const options options_;
  const std::shared_ptr<std::condition_variable> work_available_ =
      std::make_shared<std::condition_variable>();  // shared, because a deferred wake-up may outlive the pool
  mutex mutex_;
  std::condition_variable step_ended_;
  std::list<worker> workers_ GUARDED_BY(mutex_);
  std::deque<loop*> due_ GUARDED_BY(mutex_);
  // How many loops at the front of `due_` belong to the current round.
  std::size_t left_in_round_ GUARDED_BY(mutex_) = 0;
  std::set<std::pair<instant, loop*>> timers_ GUARDED_BY(mutex_);
  wake_batch::wake_ups deferred_ GUARDED_BY(mutex_);
  std::size_t loops_ GUARDED_BY(mutex_) = 0, sleepers_ GUARDED_BY(mutex_) = 0;
  // When the one sleeping thread that waits for a timer will wake up.
  instant wakes_at_ GUARDED_BY(mutex_) = instant::max();
  bool has_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace crema::process
