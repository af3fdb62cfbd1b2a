// The watchdog detects application code that does not return. It has one thread for the whole process, which samples all watched threads:
// every 5 ms while steps run, and every 100 ms otherwise.
//
// A step that runs for `stuck_after` is reported as stuck. At the step timeout, the step is abandoned and quarantined, and the worker pool
// replaces its thread. The old thread is "lost" until the step returns. Time in which the watchdog itself did not run is not counted, so
// pausing the process causes no timeouts. Thread-safe.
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
  /// The limit on lost threads, which are threads that still run application code after its timeout. Each lost thread keeps its stack and
  /// the objects that the stack refers to, and may keep a core busy.
  static constexpr std::size_t lost_threads_max = 32;

  struct settings {
    std::chrono::milliseconds step_timeout = std::chrono::hours(1);
    /// Called when a step is found stuck, and again when it is abandoned. Must not block, or call the watchdog.
    std::function<void(const stuck_step&)> on_stuck = {};
    /// Called once, when `lost_threads_max` threads are still running steps that have timed out. Must not block, or call the watchdog.
    std::function<void()> on_exhausted = {};
    /// Called when an abandoned step finally returns. Must not block, or call the watchdog.
    std::function<void(const stuck_step&)> on_recovered = {};
  };
  static void configure(settings s);

  /// The steps that are stuck now, followed by the abandoned steps. If `owner` is given, only the steps in that owner's jobs
  /// (worker_pool.hpp).
  static std::vector<stuck_step> stuck_steps(const void* owner = nullptr);
  /// The number of threads that are still running an abandoned step. If it is not 0, the process must exit without running destructors,
  /// because such a thread may still use the system's declaration.
  static std::size_t lost_threads();
  /// Whether the number of lost threads has ever reached lost_threads_max.
  static bool is_exhausted();
  /// Called by a thread whose abandoned step has finally returned. Blocks until the watchdog no longer uses the thread's stack.
  static void recover_thread(const watched_thread& thread);

  // Watched threads and pools register with the watchdog in their constructors, and unregister in their destructors.
  static void add(watched_thread& thread);
  static void remove(watched_thread& thread);
  static void add(worker_pool& pool);
  static void remove(worker_pool& pool);
  static void add(loop_pool& pool);
  static void remove(loop_pool& pool);
  /// Removes the watchdog's references to an owner of jobs (worker_pool.hpp) that is being destroyed, because a new owner may get the same
  /// address.
  static void forget_owner(const void* owner);
};

}  // namespace crema::process
