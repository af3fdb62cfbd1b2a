// A thread pool for work that must not run on an I/O thread. A new query that would wait too long is rejected at once
// (core/messages/admission_control.hpp). Work that continues an earlier request, such as the next chunk of an export, has a separate queue.
// The pool alternates between the two queues, so neither kind of work can starve the other. Thread-safe.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>

#include "core/base/process/mutex.hpp"
#include "core/messages/admission_control.hpp"

namespace crema::http {

class query_pool {
 public:
  /// `wait_max`: how long a new query may expect to wait for a thread.
  query_pool(std::size_t threads, std::chrono::milliseconds wait_max);

  /// Queues work that continues a request. It is never rejected.
  void post(std::function<void()> work);
  /// Queues a new query. If the query would wait too long, drops it and returns false. `has_waited` tells the query whether it had to wait
  /// for a thread.
  bool try_post(std::function<void(bool has_waited)> query);
  /// Waits until all queued work is done. Work that is posted afterwards never runs.
  void join() { threads_.join(); }

 private:
  using task = std::function<void()>;
  void enqueue(std::deque<task>& queue, task work) REQUIRES(mutex_);
  void run_next();

  const std::size_t thread_count_;
  const std::chrono::microseconds wait_max_;
  mutex mutex_;
  admission_control admission_ GUARDED_BY(mutex_);
  std::deque<task> continued_ GUARDED_BY(mutex_), new_ GUARDED_BY(mutex_);
  bool continued_last_ GUARDED_BY(mutex_) = false;
  std::size_t unfinished_ GUARDED_BY(mutex_) = 0;  // the number of tasks that are queued or running
  boost::asio::thread_pool threads_;               // declared last, so that its threads end before the other members are destroyed
};

}  // namespace crema::http
