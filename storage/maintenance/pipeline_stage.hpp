#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <exception>
#include <functional>
#include <thread>

#include "core/base/process/mutex.hpp"
#include "storage/maintenance/job_options.hpp"

namespace crema::storage {

/// One stage of an offline job's pipeline. It runs tasks in the order in which they are posted: on a separate thread, or immediately if the
/// job has one core. Only one thread may post and wait. After a task has thrown, no further task runs, and post() and wait() rethrow the
/// exception.
class pipeline_stage {
 public:
  static constexpr std::size_t tasks_max = 16;

  explicit pipeline_stage(const job_options& job);
  /// Waits for the running task, and drops the other tasks. So declare a stage after everything that its tasks use.
  ~pipeline_stage();

  /// Adds a task. Blocks while tasks_max tasks are unfinished, which bounds the memory of a pipeline.
  void post(std::function<void()> task);
  /// Blocks until at most `unfinished` tasks remain.
  void wait(std::size_t unfinished = 0);
  /// Waits up to `time` for all tasks. Returns false on a timeout, when wait() would still block.
  bool wait_for(std::chrono::milliseconds time);

 private:
  void run();

  mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_ GUARDED_BY(mutex_);  // the first task is the running task
  std::exception_ptr failure_ GUARDED_BY(mutex_);
  bool ending_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace crema::storage
