// One thread for the whole process, which samples all watched threads: every 5 ms while steps run, and every 100 ms otherwise.
//
// A step that holds its thread for `stuck_after` is reported. At the step timeout it is abandoned and quarantined, and its pool replaces
// the thread. That thread is lost until the step ends. Time in which the watchdog itself did not run is not counted, so a paused process
// loses no thread. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <vector>

#include "core/base/process/stuck_step.hpp"

namespace crema::process {

class loop_pool;
class watched_thread;
class worker_pool;

class watchdog {
 public:
  static constexpr std::chrono::milliseconds stuck_after{2000};
  /// Each lost thread keeps its stack and what that refers to, and may keep a core busy.
  static constexpr std::size_t lost_threads_max = 32;

  struct settings {
    std::chrono::milliseconds step_timeout = std::chrono::hours(1);
    /// Called when a step is found stuck, and again when it is abandoned. Must not block, or call the watchdog.
    std::function<void(const stuck_step&)> on_stuck = {};
    /// Called once, in the same way, when lost_threads_max is reached.
    std::function<void()> on_exhausted = {};
    /// Called in the same way when an abandoned step ends.
    std::function<void(const stuck_step&)> on_given_back = {};
  };
  static void configure(settings s);

  /// Those that are stuck now, then the abandoned ones. With `owner`, only those of its jobs (worker_pool.hpp).
  static std::vector<stuck_step> stuck_steps(const void* owner = nullptr);
  /// If it is not 0, the process must end without running destructors: such a thread may still use the declaration.
  static std::size_t lost_threads();
  /// Whether they have ever reached lost_threads_max.
  static bool is_exhausted();
  /// By a thread whose abandoned step has ended. Returns once the watchdog no longer uses the thread's stack.
  static void give_back(const watched_thread& thread);

  // For the constructors and destructors of these classes.
  static void add(watched_thread& thread);
  static void remove(watched_thread& thread);
  static void add(worker_pool& pool);
  static void remove(worker_pool& pool);
  static void add(loop_pool& pool);
  static void remove(loop_pool& pool);
  /// Another one may get its address.
  static void forget_owner(const void* owner);
};

}  // namespace crema::process
