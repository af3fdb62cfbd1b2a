// Threads for jobs that run steps (step.hpp). No group of jobs can take them all (docs/adr/0136).
//
// Workers share one FIFO queue. While it is empty, a worker continues with the job that it has just submitted, because waking another
// thread takes longer than most jobs. Under load, that job goes to the end of the queue, so chains of jobs that start together advance
// together while their code is in the processor's cache (docs/adr/0069).
//
// A worker that spends 20 ms in the steps of one group is replaced, and ends after its job. The group is then isolated: its jobs run on
// threads of its own, until its steps have been quick for a second.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/process/mutex.hpp"

namespace crema::process {

class watched_thread;

class worker_pool {
 public:
  using job = void*;
  /// Counts from 1, in the order of add_group().
  using group_id = std::size_t;
  static constexpr group_id no_group = 0;
  static constexpr std::size_t threads_per_group_max = 16;

  /// `name`: of its threads. A derived class calls start(), and stop() before it is destroyed.
  explicit worker_pool(std::string name);
  virtual ~worker_pool() = default;

  /// Call it before any job runs.
  void add_group(const std::string& name);
  void start(std::size_t workers);
  /// Waits for the jobs whose owner is the pool, then ends the threads. Jobs that are submitted later do not run.
  void stop();

  /// Each step that runs now gets its whole timeout. A job that still runs steps after that is abandoned, so that await_jobs_of() ends.
  void prepare_to_stop(const void* owner);
  /// Since prepare_to_stop(); 0 without it.
  std::chrono::steady_clock::duration stopping_time(const void* owner) const;
  /// Waits until none of its jobs runs or is queued, and forgets the owner.
  void await_jobs_of(const void* owner);

  /// Any thread.
  void submit(job j);
  /// A job calls this before each unit of work that may run a step. If it is false, run() must return true without that work: the job
  /// then continues on a thread that may run it. Always true outside a pool.
  static bool may_continue(group_id group) noexcept {
    if (current == nullptr) return true;
    current->group.store(group, std::memory_order_relaxed);
    return (current->home == nullptr && current->pool->isolated_.load(std::memory_order_relaxed) == 0 &&
            !current->is_replaced.load(std::memory_order_relaxed)) ||
           current->pool->may_continue_slowly(*current, group);
  }

  bool is_on_own_thread() const noexcept { return current != nullptr && current->pool == this; }
  /// Whether the calling job is the only one that runs on a shared worker, or waits for one.
  bool runs_only_caller() const;
  struct backlog {
    std::size_t jobs = 0;
    std::chrono::steady_clock::duration longest_wait{0};
  };
  /// What waits for the threads of an isolated group.
  backlog backlog_of(group_id group) const;

  // By the watchdog's thread.
  /// After each round of samples.
  void supervise();
  /// The thread will never return from its step.
  void replace(const watched_thread& lost, const std::string& report);

 protected:
  /// Several owners may share a pool. Called while the job is queued.
  virtual const void* owner_of(job /*j*/) const noexcept { return this; }
  /// Returns true if the job is to run again.
  virtual bool run(job j) = 0;
  /// run() will never return. Called by the watchdog's thread, so it must not block. It may submit jobs.
  virtual void on_abandoned(job j, const std::string& report) = 0;

 private:
  struct worker;
  struct lane {
    explicit lane(std::string of_threads) : name(std::move(of_threads)) {}
    std::string name;
    std::size_t workers_wanted = 0, workers = 0;
    std::size_t replaced = 0;  // threads that are still in a slow job of this group
    std::size_t spinning = 0;  // those of them that keep a core busy, and are not stuck yet
    std::deque<job> queue;
    std::vector<worker*> sleepers;  // in LIFO order
    // Of a group
    std::deque<std::chrono::steady_clock::time_point> queued_at;
    std::chrono::steady_clock::time_point slow_at;
    std::atomic<bool> is_isolated{false};
  };
  struct worker {
    worker(worker_pool* of, lane* in) : pool(of), home(in) {}
    worker_pool* pool;
    lane* home;                             // null: the shared queue
    std::atomic<job> next{nullptr};         // the first that its present job has submitted
    std::atomic<group_id> group{no_group};  // of its present job
    std::atomic<bool> is_replaced{false};
    bool has_worked = false;  // in this turn of its job
    // Under the lock
    job running = nullptr;
    lane* slowed_by = nullptr;
    watched_thread* watched = nullptr;
    group_id sampled_group = no_group;
    std::uint32_t samples_in_group = 0;
    bool is_called = false, has_ended = false;
    // One for each worker. With a shared one, a notifying thread would wait for the workers that were notified before.
    std::shared_ptr<std::condition_variable> wakes = std::make_shared<std::condition_variable>();
    std::thread thread;
  };

  // Reads `lanes_` without the lock: no lane is added after start(), and `is_isolated` is atomic.
  bool may_continue_slowly(worker& w, group_id group) const noexcept NO_THREAD_SAFETY_ANALYSIS;
  void work(worker& w);
  void run_jobs(worker& w, watched_thread& watched);
  job take(worker& w, unique_lock& lock) REQUIRES(mutex_);
  void supervise(worker& w, std::chrono::steady_clock::time_point now) REQUIRES(mutex_);
  void share(lane& to, job j, unique_lock& lock) RELEASE(mutex_);
  void wake_one(lane& in) REQUIRES(mutex_);
  void set_aside(worker& w) REQUIRES(mutex_);
  void hire(lane& in) REQUIRES(mutex_);
  lane& lane_of(const worker& w) noexcept { return w.home != nullptr ? *w.home : shared_; }
  job begin(worker& w, job j) const noexcept REQUIRES(mutex_);
  bool has_jobs_of(const void* owner) const REQUIRES(mutex_);

  static constinit inline thread_local worker* current = nullptr;

  mutable mutex mutex_;
  std::deque<lane> lanes_ GUARDED_BY(mutex_);  // by group; the first is the shared one
  lane& shared_;
  std::list<worker> workers_ GUARDED_BY(mutex_);
  std::condition_variable job_ended_;
  std::size_t awaiting_jobs_ GUARDED_BY(mutex_) = 0;                                                // threads
  std::map<const void*, std::chrono::steady_clock::time_point> stopping_since_ GUARDED_BY(mutex_);  // by owner
  bool has_stopped_ GUARDED_BY(mutex_) = false;
  std::atomic<std::size_t> isolated_{0};  // groups
};

}  // namespace crema::process
