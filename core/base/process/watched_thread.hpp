// A thread whose steps (step.hpp) the watchdog sees. The thread only updates one word; the watchdog samples it.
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
  /// Watches the calling thread, which must also destroy this object. Names the thread, and gives it a stack for the crash handler.
  /// Without a pool that replaces the thread, a step that times out ends the process, as a crash does.
  explicit watched_thread(const std::string& name, const worker_pool* pool = nullptr);
  ~watched_thread();
  watched_thread(const watched_thread&) = delete;
  watched_thread& operator=(const watched_thread&) = delete;

  /// Null if this thread is not watched.
  static constinit inline thread_local watched_thread* current = nullptr;

  /// A thread of a pool runs all its steps in here. Returns false if one of them was abandoned, and has ended.
  bool run(const std::function<void()>& code);

  // By the thread itself. If its step was abandoned, these return from run() instead.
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
  // The engine may hold a lock around an inner step.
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

  // By the watchdog's thread.
  /// Takes a sample, `elapsed` after the last one. Returns whether any step has run meanwhile.
  bool sample(std::chrono::milliseconds elapsed);
  /// How many samples in a row have seen a step, and how many have seen the present one.
  std::uint32_t samples_in_steps() const noexcept { return samples_in_steps_; }
  std::uint32_t samples_in_this_step() const noexcept { return samples_in_this_step_; }
  std::chrono::milliseconds step_age() const noexcept { return step_age_; }
  const worker_pool* pool() const noexcept { return pool_; }
  /// Of the job that it runs for its pool.
  const void* owner() const noexcept { return owner_.load(std::memory_order_relaxed); }

  /// Interrupts the thread to get its stack, once for each step. Returns nullopt until the thread has answered.
  std::optional<stuck_step> describe_step();
  /// Makes sure that the present step never returns. Returns its label once the thread can no longer touch the engine; else null.
  const step_label* abandon_step() noexcept;
  bool is_in_critical_section() const noexcept { return critical_sections_ > 0; }
  /// Crashes the process in this thread, so that the step is quarantined.
  void abort_step() const noexcept;
  /// Whether the present step keeps a core busy. It is measured from the first call on, so call it with each sample.
  bool is_spinning() noexcept;
  /// Whether the present step waits for a core, and has had less processor time than this.
  bool is_starved(std::chrono::nanoseconds processor_time_min) const;
  /// Sets its nice value. Without privileges, that cannot be lowered again.
  void demote(int nice) const noexcept;

 private:
  // The low half of the state counts the calls into the engine, and the high half the steps.
  static constexpr std::uint64_t in_step = 1, in_engine = 2, abandoned = 4, next_call = 8, next_step = std::uint64_t{1} << 32U;

  void change_state(std::uint64_t by) noexcept {
    if ((state_.fetch_add(by, std::memory_order_acq_rel) & abandoned) != 0) give_back();
  }
  [[noreturn]] void give_back() noexcept;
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

  // Written by the signal handler, before `captured_step_`.
  step_label captured_label_;
  stack_trace captured_stack_;
  std::atomic<std::uint64_t> captured_step_{0};

  // Of the watchdog's thread.
  std::uint64_t seen_ = 0, asked_step_ = 0;
  std::uint32_t samples_in_steps_ = 0, samples_in_this_step_ = 0;
  std::chrono::milliseconds step_age_{0};
  const void* seen_owner_ = nullptr;
  std::chrono::nanoseconds processor_time_{0};
  std::optional<std::chrono::nanoseconds> processor_time_before_;  // of the present step
  std::optional<stuck_step> description_;                          // likewise
};

}  // namespace crema::process
