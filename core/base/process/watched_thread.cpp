#include "core/base/process/watched_thread.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <mutex>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/step.hpp"
#include "core/base/process/watchdog.hpp"

namespace crema::process {

namespace {

constexpr int stack_request_signal = SIGURG;  // SIGURG is ignored by default, and is otherwise sent only for a socket's out-of-band data
constexpr std::size_t signal_stack_bytes = std::size_t{64} * 1024;
constexpr std::chrono::milliseconds spinning_after{10};

// Turns a call of exit() inside a step into a crash, so that the step is reported and quarantined. This works because exit() first destroys
// the calling thread's thread-local variables.
struct exit_guard {
  ~exit_guard() {
    if (step::current != nullptr) std::abort();
  }
};

}  // namespace

watched_thread::watched_thread(const std::string& name, const worker_pool* pool) : pool_(pool), id_(::gettid()) {
  name_thread(name);
  static std::once_flag is_prepared;
  std::call_once(is_prepared, stack_trace::prepare);
  thread_local const exit_guard guard;
  // Install an alternate stack for signal handlers, unless a sanitizer has already installed one.
  if (stack_t existing{}; ::sigaltstack(nullptr, &existing) == 0 && existing.ss_flags == SS_DISABLE) {
    signal_stack_.resize(signal_stack_bytes);
    const stack_t own{signal_stack_.data(), 0, signal_stack_.size()};
    ::sigaltstack(&own, nullptr);
  }
  current = this;
  watchdog::add(*this);
}

watched_thread::~watched_thread() {
  assert_that(::pthread_equal(handle_, ::pthread_self()) != 0, "a watched_thread is destroyed by the thread that created it");
  watchdog::remove(*this);
  current = nullptr;
  if (const stack_t none{nullptr, SS_DISABLE, 0}; !signal_stack_.empty()) ::sigaltstack(&none, nullptr);
}

// NOLINTBEGIN(cert-err52-cpp): an exception would run destructors of objects that now belong to other threads
bool watched_thread::run(const std::function<void()>& code) {
  if (setjmp(in_run_) != 0) return false;
  code();
  return true;
}

// Jumps back to run() after an abandoned step has finished. Only threads of a pool recover: if another thread times out, the watchdog ends
// the process.
void watched_thread::recover_thread() noexcept {
  state_ &= ~in_engine;
  watchdog::recover_thread(*this);
  step::current = nullptr;
  std::longjmp(in_run_, 1);
}
// NOLINTEND(cert-err52-cpp)

bool watched_thread::sample(std::chrono::milliseconds elapsed) {
  const auto now = state_.load(std::memory_order_acquire), before = std::exchange(seen_, now);
  const bool is_in_step = (now & (in_step | abandoned)) != 0;
  if (!is_in_step || now / next_step != before / next_step) {
    samples_in_this_step_ = 0;
    step_age_ = {};
    processor_time_before_.reset();
    description_.reset();
  }
  if (const auto* const of_job = owner(); std::exchange(seen_owner_, of_job) != of_job || !is_in_step) samples_in_steps_ = 0;
  if (!is_in_step) return now != before;
  // Time spent waiting for the engine, such as for a slow disk, does not count toward the step's timeout.
  const bool waits_for_engine = now == before && (now & in_engine) != 0;
  if (samples_in_this_step_++ > 0 && !waits_for_engine) step_age_ += elapsed;
  ++samples_in_steps_;
  return true;
}

void watched_thread::on_stack_request(int /*signal*/) {
  if (current == nullptr || (current->state_ & in_step) == 0) return;
  const auto saved_errno = errno;
  current->captured_label_ = *current->label_;
  current->captured_stack_.capture();
  current->captured_step_ = current->state_ / next_step;
  errno = saved_errno;
}

// The signal handler is installed only when a step is stuck, and never replaces a handler of the application.
void watched_thread::request_stack() const {
  struct sigaction action = {};
  ::sigaction(stack_request_signal, nullptr, &action);
  if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN && action.sa_handler != on_stack_request) return;
  action = {};
  action.sa_handler = on_stack_request;
  action.sa_flags = SA_RESTART | SA_ONSTACK;
  ::sigaction(stack_request_signal, &action, nullptr);
  ::pthread_kill(handle_, stack_request_signal);
}

std::optional<stuck_step> watched_thread::describe_step() {
  const auto number = seen_ / next_step;
  if (std::exchange(asked_step_, number) != number) request_stack();
  if (!description_ && captured_step_ == number) description_ = stuck_step::of(captured_label_, captured_stack_.lines());
  if (description_) description_->age = step_age_;
  return description_;
}

const step_label* watched_thread::abandon_step() noexcept {
  auto now = state_.load();
  while ((now & abandoned) == 0) {
    if ((now & in_step) == 0 || now / next_step != seen_ / next_step) return nullptr;
    if (state_.compare_exchange_weak(now, now | abandoned)) break;
  }
  return (now & in_engine) == 0 ? label_.load() : nullptr;
}

void watched_thread::abort_step() const noexcept { ::pthread_kill(handle_, SIGABRT); }

bool watched_thread::is_spinning() noexcept {
  clockid_t clock{};
  timespec used{};
  if (samples_in_this_step_ == 0 || ::pthread_getcpuclockid(handle_, &clock) != 0 || ::clock_gettime(clock, &used) != 0) return false;
  const auto now = std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  if (!processor_time_before_) processor_time_before_ = now;
  processor_time_ = now - *processor_time_before_;
  return processor_time_ >= spinning_after;
}

// In the stat file, the thread's state follows its name, which is in parentheses (proc(5)). "R" means runnable.
bool watched_thread::is_starved(std::chrono::nanoseconds processor_time_min) const {
  if (!processor_time_before_ || processor_time_ >= processor_time_min) return false;
  std::string status;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(id_) + "/stat"), status);
  return status.find(") R ") != std::string::npos;
}

void watched_thread::demote(int nice) const noexcept { ::setpriority(PRIO_PROCESS, static_cast<id_t>(id_), nice); }

}  // namespace crema::process
