// Makes the steps (step.hpp) of one thread visible to the watchdog. To keep steps cheap, the thread only updates an atomic state word,
// which the watchdog's thread samples.
#pragma once

#include <pthread.h>
#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <csetjmp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/stack_trace.hpp"
#include "core/base/process/step_label.hpp"
#include "core/base/process/stuck_step.hpp"

namespace crema::process {

class worker_pool;

class watched_thread {
 public:
  /// Registers the calling thread with the watchdog. The same thread must destroy this object. Also names the thread, and gives it a stack
  /// for the crash handler. If there is no `pool` that can replace the thread, a step that times out ends the process, as a crash does.
  explicit watched_thread(const std::string& name, const worker_pool* pool = nullptr);
  ~watched_thread();
  watched_thread(const watched_thread&) = delete;
  watched_thread& operator=(const watched_thread&) = delete;

  /// The calling thread's watched_thread, or null if the thread is not watched.
  static constinit inline thread_local watched_thread* current = nullptr;

  /// Runs `code`. A thread of a pool runs all its steps inside this function. If the watchdog abandons a step and that step finishes later,
  /// the rest of `code` is skipped, and the result is false.
  bool run(const std::function<void()>& code);

  // The following functions are called by the watched thread itself. If the watchdog has abandoned the thread's step, the functions that
  // call change_state() do not return, but jump back to run().
  void set_owner(const void* of_job) noexcept { owner_.store(of_job, std::memory_order_relaxed); }
  void enter_step(const step_label& label) noexcept {
    label_.store(&label, std::memory_order_relaxed);
    state_.store(state_.load(std::memory_order_relaxed) + next_step + in_step, std::memory_order_release);
  }
  void leave_step() noexcept { change_state(-in_step); }
  void enter_engine() noexcept { change_state(next_call + in_engine); }
  void leave_engine() noexcept { change_state(-in_engine); }
  void enter_critical_section() noexcept { ++critical_sections_; }
  void leave_critical_section() noexcept { --critical_sections_; }
  // Enters a nested step: an outer step has called the engine, and the engine now calls application code again. The engine may hold a lock
  // around the nested step, so that step counts as a critical section. If it times out, the process ends.
  void enter_inner_step(const step_label& label) noexcept {
    label_ = &label;
    enter_critical_section();
    leave_engine();
  }
  void leave_inner_step(const step_label& outer) noexcept {
    enter_engine();
    leave_critical_section();
    label_ = &outer;
  }

  // The following functions are called by the watchdog's thread.
  /// Takes a sample. `elapsed` is the time since the previous sample. Returns whether any step has run since then.
  bool sample(std::chrono::milliseconds elapsed);
  /// The watchdog samples the thread periodically. The first function returns how many consecutive samples found the thread running some
  /// step. The second returns how many found it running the current step.
  std::uint32_t samples_in_steps() const noexcept { return samples_in_steps_; }
  std::uint32_t samples_in_this_step() const noexcept { return samples_in_this_step_; }
  std::chrono::milliseconds step_age() const noexcept { return step_age_; }
  const worker_pool* pool() const noexcept { return pool_; }
  /// The owner of the job that the thread is running for its pool.
  const void* owner() const noexcept { return owner_.load(std::memory_order_relaxed); }

  /// Interrupts the thread with a signal to get its stack, once for each step. Returns nullopt until the thread has delivered the stack.
  std::optional<stuck_step> describe_step();
  /// Makes sure that the current step never returns to its caller. Returns the step's label on success. Returns null if the step has
  /// already ended, or is still inside a call into the engine.
  const step_label* abandon_step() noexcept;
  bool is_in_critical_section() const noexcept { return critical_sections_ > 0; }
  /// Crashes the process in this thread, so that the step is quarantined.
  void abort_step() const noexcept;
  /// Whether the current step keeps a core busy. The measurement starts at the first call, so call this function with each sample.
  bool is_spinning() noexcept;
  /// Whether the current step is waiting for a core, and has had less processor time than `processor_time_min`.
  bool is_starved(std::chrono::nanoseconds processor_time_min) const;
  /// Lowers the thread's priority by setting its nice value. Without privileges, the priority cannot be raised again.
  void demote(int nice) const noexcept;

 private:
  // The layout of `state_`: the lowest three bits are flags, the rest of the low half counts calls into the engine, and the high half
  // counts steps.
  static constexpr std::uint64_t in_step = 1, in_engine = 2, abandoned = 4, next_call = 8, next_step = std::uint64_t{1} << 32U;

  void change_state(std::uint64_t by) noexcept {
    if ((state_.fetch_add(by, std::memory_order_acq_rel) & abandoned) != 0) recover_thread();
  }
  [[noreturn]] void recover_thread() noexcept;
  void request_stack() const;
  static void on_stack_request(int signal);

  std::atomic<std::uint64_t> state_{0};
  std::atomic<const step_label*> label_{nullptr};
  std::atomic<const void*> owner_{nullptr};
  std::atomic<int> critical_sections_{0};
  const worker_pool* const pool_;
  const pthread_t handle_ = ::pthread_self();
  const pid_t id_;
  std::vector<char> signal_stack_;
  std::jmp_buf in_run_{};

  // The signal handler writes the label and the stack first, and then publishes them by writing `captured_step_`.
  step_label captured_label_;
  stack_trace captured_stack_;
  std::atomic<std::uint64_t> captured_step_{0};

  // Only the watchdog's thread uses the following members.
  std::uint64_t seen_ = 0, asked_step_ = 0;
  std::uint32_t samples_in_steps_ = 0, samples_in_this_step_ = 0;
  std::chrono::milliseconds step_age_{0};
  const void* seen_owner_ = nullptr;
  std::chrono::nanoseconds processor_time_{0};
  std::optional<std::chrono::nanoseconds> processor_time_before_;  // the first measurement in the current step
  std::optional<stuck_step> description_;                          // the description of the current step
};

}  // namespace crema::process
