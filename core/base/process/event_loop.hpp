#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace crema::process {

using instant = std::chrono::steady_clock::time_point;

/// Calls a step function repeatedly, one call at a time. The function is called after each wake(). It returns the time at which it must be
/// called next even without a wake().
class event_loop {
 public:
  using step_function = std::function<instant()>;
  static constexpr instant when_woken = instant::max(), at_once = instant::min();

  /// Stops the loop, as stop() does.
  virtual ~event_loop() = default;
  /// Schedules a call of the step function. May be called from any thread.
  virtual void wake() = 0;
  /// Waits until a running call of the step function has returned. The function is not called again afterwards.
  virtual void stop() = 0;
};

/// Creates an event loop for a step function. The step function must not throw.
using loop_factory = std::function<std::unique_ptr<event_loop>(event_loop::step_function)>;

}  // namespace crema::process
