// The signal handler must not allocate memory or use the logger, because the crash may have happened in the allocator or the logger.
#include "core/base/process/crash_report.hpp"

#include <unistd.h>

#include <array>
#include <atomic>
#include <charconv>
#include <csignal>
#include <cstring>
#include <initializer_list>
#include <string_view>
#include <tuple>

#include "core/base/process/stack_trace.hpp"
#include "core/base/process/step.hpp"

namespace crema::process {

namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};
constexpr unsigned crash_report_limit_s = 5;

std::atomic<int> crash_signal{0};

// Writes a line to standard error and to the quarantine file (quarantine.hpp). `entry` is that file's descriptor, or -1 if there is none.
// The line is written with a single write(), so that the output of other threads cannot split it.
void write_crash_line(int entry, std::initializer_list<std::string_view> parts) {
  stack_trace::line line{};
  std::size_t size = 0;
  for (const auto part : parts) size += part.copy(line.data() + size, line.size() - 1 - size);
  line[size++] = '\n';
  for (const int file : {entry, STDERR_FILENO}) std::ignore = ::write(file, line.data(), size);
}

void write_crash_heading(int entry, int signal, const step_label* label) {
  constexpr std::string_view start = "Crema " CREMA_VERSION " crashed with SIG", end = ". Stack trace:";
  if (label == nullptr) return write_crash_line(entry, {start, ::sigabbrev_np(signal), end});
  std::array<char, 24> number{label->aggregate != 0 ? '/' : '\0'};
  std::to_chars(&number[1], &number.back(), label->aggregate);
  write_crash_line(entry, {start, ::sigabbrev_np(signal), " in ", label->message, " of ", label->context, number.data(), end});
}

void on_fatal_signal(int signal, siginfo_t* origin, void*) {
  if (int none = 0; !crash_signal.compare_exchange_strong(none, signal))
    for (;;) ::pause();  // another thread crashed first, and will end the process

  // This signal handler can block: standard error may be a full pipe, and dladdr() takes the dynamic loader's lock. The alarm makes sure
  // that the crashed process still exits.
  std::signal(SIGALRM, [](int) { ::_exit(128 + crash_signal); });
  ::alarm(crash_report_limit_s);

  // Blame this thread's current step (call of application code) only if this process caused the signal. A signal from another process is
  // delivered to an arbitrary thread.
  const auto* const culprit = origin->si_code > 0 || origin->si_pid == ::getpid() ? step::current : nullptr;
  const int entry = culprit != nullptr ? quarantine::begin_entry(*culprit) : -1;
  write_crash_heading(entry, signal, culprit);
  stack_trace stack;
  stack.capture();
  for (std::size_t i = 0; i < stack.size(); ++i) write_crash_line(entry, {"  at ", stack.frame(i).data()});

  for (const int fatal : fatal_signals) std::signal(fatal, SIG_DFL);
  std::raise(signal);  // the signal is delivered when this handler returns
}

}  // namespace

void report_crashes() {
  stack_trace::prepare();
  struct sigaction action = {};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  for (const int fatal : fatal_signals) sigaddset(&action.sa_mask, fatal);  // a fault within the handler ends the process immediately
  for (const int fatal : fatal_signals) {
    struct sigaction existing = {};
    if (::sigaction(fatal, nullptr, &existing) == 0 && existing.sa_handler == SIG_DFL) ::sigaction(fatal, &action, nullptr);
  }
}

}  // namespace crema::process
