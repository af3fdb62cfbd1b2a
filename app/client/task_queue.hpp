#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "core/base/process/mutex.hpp"

namespace crema {

/// Runs tasks one at a time, ordered by due time and then by the order of posting. The queue's thread starts when the first task is posted.
/// An exception from a task is logged. Thread-safe.
class task_queue {
 public:
  using task = std::function<void()>;

  /// If `has_thread` is false, the queue starts no thread, and its owner must call run_due().
  task_queue(std::string name, std::function<std::int64_t()> steady_ms, bool has_thread);
  /// Waits for the tasks that are due, and discards the tasks that are not. A task may destroy its own queue.
  ~task_queue();
  task_queue(const task_queue&) = delete;
  task_queue& operator=(const task_queue&) = delete;

  void post(task work, std::chrono::milliseconds delay = {});
  /// Runs the next task that is due. Returns false if no task is due, or if a task of this queue is already running.
  bool run_due();
  /// Returns whether the caller is a task of this queue.
  bool is_called_from_task() const;
  /// Returns whether the caller runs on the thread of any task_queue.
  static bool is_any_queue_thread();
  /// Returns the message of the exception that is being handled. Call it only in a catch block.
  static std::string current_exception_text();

 private:
  // The queue and its thread share this state, because the thread outlives the queue if a task destroys the queue.
  struct state {
    std::string name;
    std::function<std::int64_t()> steady_ms;
    crema::mutex mutex{};
    std::condition_variable changed{};
    std::multimap<std::int64_t, task> tasks GUARDED_BY(mutex){};
    std::thread::id running_on GUARDED_BY(mutex){};
    bool ends GUARDED_BY(mutex) = false;

    bool run_due(unique_lock& lock) REQUIRES(mutex);
    void run();
  };

  const std::shared_ptr<state> state_;
  const bool has_thread_;
  std::thread thread_;
};

}  // namespace crema
