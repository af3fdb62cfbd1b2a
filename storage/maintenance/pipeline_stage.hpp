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

/// Runs tasks in their order: on its own thread, or at once if the job has one core. One thread posts and waits.
/// After a task has thrown, no other runs, and post() and wait() throw its exception.
class pipeline_stage {
 public:
  static constexpr std::size_t tasks_max = 16;

  explicit pipeline_stage(const job_options& job);
  /// Waits for the running task and drops the others. So declare a stage after everything that its tasks use.
  ~pipeline_stage();

  /// Blocks while tasks_max are unfinished, which bounds the memory of a pipeline.
  void post(std::function<void()> task);
  /// Blocks until at most `unfinished` tasks remain.
  void wait(std::size_t unfinished = 0);
  /// False: after this time, wait() would still block.
  bool wait_for(std::chrono::milliseconds time);

 private:
  void run();

  mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_ GUARDED_BY(mutex_);  // the first one is running
  std::exception_ptr failure_ GUARDED_BY(mutex_);
  bool ending_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace crema::storage
