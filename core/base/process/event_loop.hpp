#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace crema::process {

using instant = std::chrono::steady_clock::time_point;

/// Calls a step function, one call at a time: after each wake(), and at the time that its last call returned.
class event_loop {
 public:
  using step_function = std::function<instant()>;
  static constexpr instant when_woken = instant::max(), at_once = instant::min();

  /// Stops it.
  virtual ~event_loop() = default;
  /// Any thread.
  virtual void wake() = 0;
  /// Waits for the step that is under way. No other follows.
  virtual void stop() = 0;
};

/// The step function throws nothing.
using loop_factory = std::function<std::unique_ptr<event_loop>(event_loop::step_function)>;

}  // namespace crema::process
