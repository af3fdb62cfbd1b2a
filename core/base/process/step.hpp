// A step is one call of an author's code: a rule, a policy, a projection, a reader. Start here for how a real bug is contained
// (docs/adr/0136).
//
// The watchdog sees a step that does not end, and the crash handler sees the one that crashed. Both put it into quarantine. From then on
// that step throws instead of running, so each caller needs only its usual handling of an exception.
//
// An abandoned step never returns to its caller, and no destructor on its stack runs: if it ends, its thread ends. So a lock or a snapshot
// around a step needs a critical_section, and everything that the author's code can see must be kept alive by the stack, or by an object
// that is then never destroyed. Nothing may refer to that stack afterwards.
#pragma once

#include <stdexcept>

#include "core/base/process/quarantine.hpp"
#include "core/base/process/step_label.hpp"
#include "core/base/process/watched_thread.hpp"

namespace crema::process {

/// Marks the current thread as running a step. Prefer run_step().
class step {
 public:
  /// Throws quarantined.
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

  /// Of this thread; null outside a step.
  static constinit inline thread_local const step_label* current = nullptr;

 private:
  const step_label* const outer_ = current;  // steps nest only within an engine_call
  watched_thread* const thread_ = watched_thread::current;
};

/// Returns `code()`. Whatever that throws becomes a std::exception.
template <class Code>
decltype(auto) run_step(const step_label& label, const Code& code) {
  const step running(label);
  try {
    return code();
  } catch (const std::exception&) {
    quarantine::note_exception(label);
    throw;
  } catch (...) {
    quarantine::note_exception(label);
    throw std::runtime_error("it threw an object that is not a std::exception");
  }
}

/// Held while a step calls back into the engine. The step is not abandoned meanwhile, and an abandoned one gets no further.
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

/// Held around steps while the engine holds a lock or a snapshot. They cannot be abandoned, so a timeout ends the process, as a crash does.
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
