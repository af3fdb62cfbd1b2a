// glibc unwinds the stack and Abseil finds the function names. The handler must not allocate or use the logger: the crash may be in either.
#include "base/process/crash_report.hpp"

#include <absl/debugging/symbolize.h>
#include <dlfcn.h>
#include <execinfo.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <initializer_list>
#include <string_view>

namespace crema::process {

namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};
constexpr int crash_frames_max = 64;
constexpr unsigned crash_report_limit_s = 5;

std::atomic<int> crash_signal{0};

// One write per line, so that the output of other threads cannot split it.
void write_crash_line(std::initializer_list<std::string_view> parts) {
  std::array<char, 1024> line{};
  std::size_t size = 0;
  for (const auto part : parts) size += part.copy(line.data() + size, line.size() - 1 - size);
  line[size++] = '\n';
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, line.data(), size);
}

// The offset within the file does not depend on the load address, so addr2line can resolve it later.
void write_crash_frame(const char* address) {
  Dl_info file{};
  if (::dladdr(address, &file) == 0) return write_crash_line({"  at an unknown address"});
  std::array<char, 20> offset{};
  std::to_chars(offset.data(), &offset.back(), address - static_cast<const char*>(file.dli_fbase), 16);
  std::array<char, 512> name{};
  const bool has_name = absl::Symbolize(address, name.data(), static_cast<int>(name.size()));
  write_crash_line({"  at ", file.dli_fname, "+0x", offset.data(), " ", has_name ? name.data() : "?"});
}

void on_fatal_signal(int signal) {
  if (int none = 0; !crash_signal.compare_exchange_strong(none, signal))
    for (;;) ::pause();  // another thread crashed first, and will end the process

  // Standard error may be a full pipe, and dladdr takes the loader's lock. Neither may keep a crashed process alive.
  std::signal(SIGALRM, [](int) { ::_exit(128 + crash_signal); });
  ::alarm(crash_report_limit_s);

  write_crash_line({"Crema " CREMA_VERSION " crashed with SIG", ::sigabbrev_np(signal), ". Stack trace:"});
  std::array<void*, crash_frames_max> frames{};
  const auto count = static_cast<std::size_t>(::backtrace(frames.data(), crash_frames_max));
  // The first frames are this handler and the signal trampoline. Those after the interrupted one hold the address that follows a call.
  constexpr std::size_t interrupted = 2;
  for (auto i = interrupted; i < count; ++i) write_crash_frame(static_cast<const char*>(frames[i]) - (i == interrupted ? 0 : 1));

  for (const int fatal : fatal_signals) std::signal(fatal, SIG_DFL);
  std::raise(signal);  // delivered when this handler returns
}

}  // namespace

void report_crashes() {
  absl::InitializeSymbolizer(program_invocation_name);
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // the first call loads the unwinder, which allocates

  struct sigaction action = {};
  action.sa_handler = on_fatal_signal;
  sigemptyset(&action.sa_mask);
  for (const int fatal : fatal_signals) sigaddset(&action.sa_mask, fatal);  // a fault within the handler ends the process immediately
  for (const int fatal : fatal_signals) {
    struct sigaction existing = {};
    if (::sigaction(fatal, nullptr, &existing) == 0 && existing.sa_handler == SIG_DFL) ::sigaction(fatal, &action, nullptr);
  }
}

}  // namespace crema::process
