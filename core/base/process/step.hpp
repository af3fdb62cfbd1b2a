// A step is one call of application code, such as a rule, a policy, a projection or a reader. Start here to learn how the engine limits the
// damage of a bug in such code (ADR 136).
//
// The watchdog detects a step that does not return, and the crash handler detects which step crashed. Both put the step into quarantine.
// From then on, that step throws instead of running, so each caller needs only its usual exception handling.
//
// The watchdog abandons a step that exceeds its timeout. An abandoned step never returns to its caller. If the application code ever
// finishes, the thread jumps back to watched_thread::run(), without running the destructors on its stack. This has three consequences:
// - Code that holds a lock or a snapshot around a step needs a critical_section.
// - Everything that the application code can access must be kept alive by the stack, or by an object that is then never destroyed.
// - Nothing may refer to the stack of an abandoned step.
#pragma once

#include <stdexcept>

#include "core/base/process/quarantine.hpp"
#include "core/base/process/step_label.hpp"
#include "core/base/process/watched_thread.hpp"

namespace crema::process {

/// Marks the current thread as running a step. Prefer run_step().
class step {
 public:
  /// Throws `quarantined` if the step must not run.
  explicit step(const step_label& label) {
    if (quarantine::may_contain(label)) quarantine::check(label);
    current = &label;
    if (thread_ != nullptr) outer_ == nullptr ? thread_->enter_step(label) : thread_->enter_inner_step(label);
  }
  ~step() {
    if (thread_ != nullptr) outer_ == nullptr ? thread_->leave_step() : thread_->leave_inner_step(*outer_);
    current = outer_;
  }
  step(const step&) = delete;
  step& operator=(const step&) = delete;

  /// The step that this thread is running, or null outside a step.
  static constinit inline thread_local const step_label* current = nullptr;

 private:
  const step_label* const outer_ = current;  // steps nest only within an engine_call
  watched_thread* const thread_ = watched_thread::current;
};

/// Runs `code` as a step, and returns its result. If `code` throws something that is not a std::exception, a std::runtime_error is thrown
/// instead.
template <class Code>
decltype(auto) run_step(const step_label& label, const Code& code) {
  const step running(label);
  try {
    return code();
  } catch (const std::exception&) {
    quarantine::record_exception(label);
    throw;
  } catch (...) {
    quarantine::record_exception(label);
    throw std::runtime_error("application code threw an object that is not a std::exception");
  }
}

/// Create an engine_call while application code (a step) calls back into the engine. While this object exists, the watchdog does not
/// abandon the step. If the watchdog has already abandoned the step, the constructor does not return, so the step cannot touch the engine.
class engine_call {
 public:
  engine_call() {
    if (thread_ != nullptr) thread_->enter_engine();
  }
  ~engine_call() {
    if (thread_ != nullptr) thread_->leave_engine();
  }
  engine_call(const engine_call&) = delete;
  engine_call& operator=(const engine_call&) = delete;

 private:
  watched_thread* const thread_ = watched_thread::current;
};

/// Create a critical_section around application code that runs while the engine holds a lock or a snapshot. If that code times out, the
/// process ends as in a crash. The watchdog cannot simply abandon the thread, because the lock would never be released.
class critical_section {
 public:
  critical_section() {
    if (thread_ != nullptr) thread_->enter_critical_section();
  }
  ~critical_section() {
    if (thread_ != nullptr) thread_->leave_critical_section();
  }
  critical_section(const critical_section&) = delete;
  critical_section& operator=(const critical_section&) = delete;

 private:
  watched_thread* const thread_ = watched_thread::current;
};

}  // namespace crema::process
