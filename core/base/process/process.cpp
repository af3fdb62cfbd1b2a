#include "core/base/process/process.hpp"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <random>
#include <stdexcept>
#include <system_error>
#include <thread>

extern "C" std::size_t crema_available_parallelism();  // core/base/rust

namespace crema::process {

namespace {

constexpr int keep_environment = 0;  // tells libsystemd not to unset its environment variables, which are read more than once

const char* state_of(phase p) noexcept {
  switch (p) {
    case phase::ready: return "READY=1";
    case phase::reloading: return "RELOADING=1";
    case phase::stopping: break;
  }
  return "STOPPING=1";
}

// Whether the process stops when its terminal is closed. False for a service, which has no terminal, and under nohup. Set before any thread
// is started.
bool ends_with_terminal = false;

bool has_terminal() noexcept {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal < 0) return errno == EMFILE || errno == ENFILE;
  ::close(terminal);
  return true;
}

// Waits briefly to see whether the terminal closes, because some terminals send SIGHUP shortly before they close.
bool is_terminal_closing() noexcept {
  constexpr std::chrono::milliseconds limit{500}, pause{10};
  for (const auto end = std::chrono::steady_clock::now() + limit; has_terminal(); std::this_thread::sleep_for(pause))
    if (std::chrono::steady_clock::now() >= end) return false;
  return true;
}

// SIGHUP requests a reload, unless it was sent because the terminal was closed.
request meaning_of(int signal) noexcept {
  return signal == SIGHUP && !(ends_with_terminal && is_terminal_closing()) ? request::reload : request::end;
}

}  // namespace

std::uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < limit.rlim_max) {
    auto raised = limit;
    raised.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return limit.rlim_cur;
}

void pause_soon(std::chrono::milliseconds time) {
  const auto self = ::getpid();
  constexpr timespec a_moment{0, 200'000'000};  // a delay, so that the response to the pause request is sent before the process stops
  const timespec lasts{time.count() / 1000, time.count() % 1000 * 1'000'000};
  // A stopped process cannot resume itself, so a child process sends SIGCONT. The parent has threads, so the child may make only
  // async-signal-safe calls.
  const auto waker = ::fork();
  if (waker == 0) {
    // Close the inherited descriptors, so that the port and the data directory are released if the parent is killed during the pause.
    ::close_range(0, ~0U, 0);
    ::nanosleep(&a_moment, nullptr);
    ::kill(self, SIGSTOP);
    ::nanosleep(&lasts, nullptr);
    ::kill(self, SIGCONT);
    ::_exit(0);
  }
  if (waker < 0) throw std::runtime_error("cannot pause the process: the helper process that resumes it could not be created");
  std::thread([waker] { ::waitpid(waker, nullptr, 0); }).detach();
}

void open_standard_streams() {
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; ++stream) {
    if (fcntl(stream, F_GETFD) >= 0 || errno != EBADF) continue;
    if (open("/dev/null", O_RDWR) != stream) std::abort();  // open() returns the lowest free descriptor
  }
}

void name_thread(const std::string& name) noexcept { ::prctl(PR_SET_NAME, name.c_str()); }

void schedule_as_batch() noexcept {
  const sched_param none{};
  (void)sched_setscheduler(0, SCHED_BATCH, &none);
}

// On Linux, each thread has its own nice value. An increase by 10 gives this thread about a tenth of another thread's CPU share.
void lower_thread_priority() noexcept { [[maybe_unused]] const int now = nice(10); }

unsigned available_cores() noexcept {
  static const auto cores = static_cast<unsigned>(crema_available_parallelism());
  return cores;
}

std::string random_token() {
  std::array<unsigned char, 16> bytes{};
  if (getentropy(bytes.data(), bytes.size()) != 0) throw std::system_error(errno, std::generic_category(), "getentropy");
  std::string digits;
  for (const auto b : bytes) digits.append({"0123456789abcdef"[b >> 4U], "0123456789abcdef"[b & 15U]});
  return digits;
}

std::uint64_t random_number() { return (static_cast<std::uint64_t>(std::random_device{}()) << 32U) ^ std::random_device{}(); }

std::optional<int> inherited_socket() {
  if (::sd_listen_fds(keep_environment) < 1) return std::nullopt;
  return SD_LISTEN_FDS_START;
}

std::string inherited_address() {
  const auto socket = inherited_socket();
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  auto* const general = reinterpret_cast<sockaddr*>(&address);
  char host[NI_MAXHOST], port[NI_MAXSERV];
  if (!socket || ::getsockname(*socket, general, &size) != 0 || (address.ss_family != AF_INET && address.ss_family != AF_INET6) ||
      ::getnameinfo(general, size, host, sizeof(host), port, sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV) != 0)
    return {};
  const std::string name = address.ss_family == AF_INET6 ? "[" + std::string(host) + "]" : host;
  return name + ":" + port;
}

void notify_service_manager(phase now, const std::string& status) {
  ::sd_notify(keep_environment, (std::string(state_of(now)) + "\nSTATUS=" + status).c_str());
}

std::optional<std::chrono::milliseconds> watchdog_limit() {
  std::uint64_t us = 0;
  if (::sd_watchdog_enabled(keep_environment, &us) <= 0) return std::nullopt;
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::microseconds(us));
}

void notify_watchdog() { ::sd_notify(keep_environment, "WATCHDOG=1"); }

// The signals listed below stay unblocked, because each is directed at one particular thread. For example, the watchdog sends SIGURG to a
// stuck thread to get its stack.
blocked_signals::blocked_signals() noexcept {
  sigset_t blocked;
  sigfillset(&blocked);
  for (const int own : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPROF, SIGSEGV, SIGSYS, SIGTRAP, SIGURG}) sigdelset(&blocked, own);
  pthread_sigmask(SIG_SETMASK, &blocked, &before_);
}

blocked_signals::~blocked_signals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

signals::signals() {
  struct sigaction inherited {};
  ::sigaction(SIGHUP, nullptr, &inherited);
  ends_with_terminal = inherited.sa_handler != SIG_IGN && has_terminal();
  sigemptyset(&set_);
  for (const int s : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set_, s);
  pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  for (const int s : {SIGPIPE, SIGXFSZ}) std::signal(s, SIG_IGN);
}

request signals::wait() const {
  int signal = 0;
  while (sigwait(&set_, &signal) != 0) {}
  return meaning_of(signal);
}

std::optional<request> signals::wait_for(std::chrono::milliseconds time) const {
  const auto end = std::chrono::steady_clock::now() + time;
  for (;;) {
    const auto left = std::max(std::chrono::nanoseconds(0), std::chrono::nanoseconds(end - std::chrono::steady_clock::now()));
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(left);
    const timespec limit{seconds.count(), (left - seconds).count()};
    if (const int signal = sigtimedwait(&set_, nullptr, &limit); signal > 0) return meaning_of(signal);
    if (std::chrono::steady_clock::now() >= end) return std::nullopt;  // if time is left, the wait was only interrupted, and is repeated
  }
}

}  // namespace crema::process
