// A thread pool for jobs that run application code (step.hpp). Jobs belong to groups, and a slow group cannot occupy all threads
// (ADR 136).
//
// Workers share one FIFO queue. While the queue is empty, a worker continues with the job that it has just submitted, because waking
// another thread takes longer than most jobs. Under load, the submitted job goes to the end of the queue. Sequences of jobs that start
// together then advance together, while their code is in the processor's cache (ADR 69).
//
// A worker that spends 20 ms in the steps of one group is replaced by a new thread, and exits after its current job. The group is then
// isolated: its jobs run on separate threads, until its steps have been fast for one second.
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
  /// Group ids start at 1, in the order of the calls of add_group().
  using group_id = std::size_t;
  static constexpr group_id no_group = 0;
  static constexpr std::size_t threads_per_group_max = 16;

  /// `name` is the name of the pool's threads. A derived class must call start(), and must call stop() before it is destroyed.
  explicit worker_pool(std::string name);
  virtual ~worker_pool() = default;

  /// Adds a group of jobs. Call it before start().
  void add_group(const std::string& name);
  void start(std::size_t workers);
  /// Waits for the jobs whose owner is the pool itself (see owner_of()), then stops the threads. Jobs that are submitted later do not run.
  void stop();

  /// Starts the shutdown of an owner's jobs. The jobs may continue for one more step timeout. After that, the watchdog abandons any job
  /// that is still running application code, so that await_jobs_of() cannot wait forever.
  void prepare_to_stop(const void* owner);
  /// The time since prepare_to_stop() was called for this owner, or 0 if it was not called.
  std::chrono::steady_clock::duration stopping_time(const void* owner) const;
  /// Waits until no job of this owner is running or queued, and then removes all references to the owner.
  void await_jobs_of(const void* owner);

  /// Queues a job. May be called from any thread.
  void submit(job j);
  /// A job calls this function before each unit of work that may run a step. If the result is false, run() must skip that work and return
  /// true: the pool then continues the job on a thread that may run the group. Always true on a thread outside a pool.
  static bool may_continue(group_id group) noexcept {
    if (current == nullptr) return true;
    current->group.store(group, std::memory_order_relaxed);
    return (current->home == nullptr && current->pool->isolated_.load(std::memory_order_relaxed) == 0 &&
            !current->is_replaced.load(std::memory_order_relaxed)) ||
           current->pool->may_continue_slowly(*current, group);
  }

  bool is_on_own_thread() const noexcept { return current != nullptr && current->pool == this; }
  /// Whether the pool is idle except for the calling job: the shared queue is empty, and no other worker of that queue is busy. The threads
  /// of isolated (slow) groups are not considered.
  bool runs_only_caller() const;
  struct backlog {
    std::size_t jobs = 0;
    std::chrono::steady_clock::duration longest_wait{0};
  };
  /// The jobs that are waiting in the queue of an isolated group: a group that was moved to separate threads because it was slow.
  backlog backlog_of(group_id group) const;

  // The following functions are called by the watchdog's thread.
  /// Replaces slow workers, moves slow groups to separate threads (isolation), and moves groups back when they are fast again. Called each
  /// time the watchdog has sampled all threads.
  void supervise();
  /// Removes a worker whose step was abandoned, and calls on_abandoned() for its job.
  void replace(const watched_thread& lost, const std::string& report);

 protected:
  /// The owner of a job. Several owners may share a pool. Called while the job is queued.
  virtual const void* owner_of(job /*j*/) const noexcept { return this; }
  /// Runs a job. Returns true if the job must be queued again.
  virtual bool run(job j) = 0;
  /// Reports that run() will never return for this job. Called by the watchdog's thread, so it must not block. It may submit jobs.
  virtual void on_abandoned(job j, const std::string& report) = 0;

 private:
  struct worker;
  /// A queue with its workers: either the shared subpool, or the subpool of one group.
  struct subpool {
    explicit subpool(std::string of_threads) : name(std::move(of_threads)) {}
    std::string name;
    std::size_t workers_wanted = 0, workers = 0;
    std::size_t replaced = 0;  // replaced workers that are still running a slow job of this group
    std::size_t spinning = 0;  // replaced workers that keep a core busy, but have not yet been reported as stuck
    std::deque<job> queue;
    std::vector<worker*> sleepers;  // in LIFO order
    // The following members are used only by the subpool of a group.
    std::deque<std::chrono::steady_clock::time_point> queued_at;
    std::chrono::steady_clock::time_point slow_at;
    std::atomic<bool> is_isolated{false};
  };
  struct worker {
    worker(worker_pool* of, subpool* in) : pool(of), home(in) {}
    worker_pool* pool;
    subpool* home;                          // the worker's subpool, or null for a shared worker
    std::atomic<job> next{nullptr};         // the first job that the current job has submitted
    std::atomic<group_id> group{no_group};  // the group of the current job
    std::atomic<bool> is_replaced{false};
    bool has_worked = false;  // whether the current job has done a unit of work since it was taken from the queue
    // The pool's mutex guards the following members.
    job running = nullptr;
    subpool* slowed_by = nullptr;
    watched_thread* watched = nullptr;
    group_id sampled_group = no_group;
    std::uint32_t samples_in_group = 0;
    bool is_notified = false, has_ended = false;
    // Each worker has its own condition variable. If the workers shared one, a call of notify could block until previously notified workers
    // have woken up.
    std::shared_ptr<std::condition_variable> wakes = std::make_shared<std::condition_variable>();
    std::thread thread;
  };

  // Reads `subpools_` without the lock: no subpool is added after start(), and `is_isolated` is atomic.
  bool may_continue_slowly(worker& w, group_id group) const noexcept NO_THREAD_SAFETY_ANALYSIS;
  void work(worker& w);
  void run_jobs(worker& w, watched_thread& watched);
  job next_job(worker& w, unique_lock& lock) REQUIRES(mutex_);
  void supervise(worker& w, std::chrono::steady_clock::time_point now) REQUIRES(mutex_);
  void enqueue(subpool& to, job j, unique_lock& lock) RELEASE(mutex_);
  void wake_one(subpool& in) REQUIRES(mutex_);
  void mark_replaced(worker& w) REQUIRES(mutex_);
  void add_workers(subpool& in) REQUIRES(mutex_);
  subpool& subpool_of(const worker& w) noexcept { return w.home != nullptr ? *w.home : shared_; }
  job begin(worker& w, job j) const noexcept REQUIRES(mutex_);
  bool has_jobs_of(const void* owner) const REQUIRES(mutex_);

  static constinit inline thread_local worker* current = nullptr;

  mutable adaptive_mutex mutex_;
  std::deque<subpool> subpools_ GUARDED_BY(mutex_);  // indexed by group; the first is the shared subpool
  subpool& shared_;
  std::list<worker> workers_ GUARDED_BY(mutex_);
  std::condition_variable job_ended_;
  // The number of threads in await_jobs_of().
  std::size_t awaiting_jobs_ GUARDED_BY(mutex_) = 0;
  std::map<const void*, std::chrono::steady_clock::time_point> stopping_since_ GUARDED_BY(mutex_);  // by owner
  bool has_stopped_ GUARDED_BY(mutex_) = false;
  std::atomic<std::size_t> isolated_{0};  // the number of isolated groups
};

}  // namespace crema::process
