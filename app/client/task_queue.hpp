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

/// Runs tasks one at a time, by their due time and then in order. Its thread starts with the first one. Exceptions are logged. Thread-safe.
class task_queue {
 public:
  using task = std::function<void()>;

  /// Without a thread, the caller runs it by run_due().
  task_queue(std::string name, std::function<std::int64_t()> steady_ms, bool has_thread);
  /// Waits for the tasks that are due, and drops the others. It may be called by one of them.
  ~task_queue();
  task_queue(const task_queue&) = delete;
  task_queue& operator=(const task_queue&) = delete;

  void post(task work, std::chrono::milliseconds delay = {});
  /// Returns false if no task was due, or if the caller is one.
  bool run_due();
  bool is_running_caller() const;
  /// Whether the caller runs on the thread of some queue.
  static bool is_any_queue_thread();
  /// Call it in a catch block.
  static std::string current_exception_text();

 private:
  // The thread outlives a queue that one of its tasks destroys.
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
