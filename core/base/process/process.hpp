// Operating system services and signals for the server process.
#pragma once

#include <chrono>
#include <csignal>
#include <cstdint>
#include <optional>
#include <string>

namespace crema::process {

/// Raises the soft limit of file descriptors to the hard limit, and returns the resulting limit.
std::uint64_t raise_descriptor_limit();

/// Suspends the whole process for `time`, for fault injection. Returns immediately; all threads stop shortly afterwards. Throws
/// std::runtime_error if the helper process that resumes this process cannot be created.
void pause_soon(std::chrono::milliseconds time);

/// Opens /dev/null for each standard stream that the parent has closed. Otherwise the next file would get that descriptor and receive
/// terminal output. Call before any file is opened.
void open_standard_streams();

/// Names this thread for `top -H` and debuggers. Linux keeps 15 characters.
void name_thread(const std::string& name) noexcept;
/// Gives this thread batch scheduling (ADR 138): it may wait for a free core instead of preempting the thread that wakes it. Its CPU
/// share is unchanged. Does nothing if the OS rejects the change.
void schedule_as_batch() noexcept;
/// Gives this thread a smaller share of a busy core than the other threads. Does nothing if the OS rejects the change.
void lower_thread_priority() noexcept;

/// The number of cores that this process may use: the cores of the machine, or fewer if CPU affinity or a container limits the process. A
/// fractional limit is rounded down, but not below 1. The number is computed at the first call, and then cached.
unsigned available_cores() noexcept;

/// Returns an unpredictable number. Other components do not generate randomness themselves: they receive seeds and ids that are derived
/// from this function's results.
std::uint64_t random_number();
/// Returns 32 random hexadecimal digits from the kernel's generator. Thread-safe.
std::string random_token();

/// The listening socket that the parent process has passed on, as in systemd's socket activation. It is the first of the LISTEN_FDS
/// sockets, if LISTEN_PID names this process.
std::optional<int> inherited_socket();
/// The address of the inherited socket, such as "127.0.0.1:8080" or "[::]:8080". Empty if no TCP socket was inherited.
std::string inherited_address();

// Notifications to a service manager such as systemd (sd_notify). They do nothing if there is no service manager. Thread-safe.

enum class phase { ready, reloading, stopping };

/// Reports the phase of this process. `status` is one line of text, which `systemctl status` shows.
void notify_service_manager(phase now, const std::string& status);

/// The timeout (WatchdogSec) after which the service manager restarts a process that has not called notify_watchdog(). Returns nullopt if
/// no timeout is set.
std::optional<std::chrono::milliseconds> watchdog_limit();
void notify_watchdog();

/// Blocks signals in the calling thread while this object exists. Threads that are started meanwhile inherit the mask: they do not receive
/// the process's signals, and get write errors instead of SIGPIPE and SIGXFSZ. No signal handler is changed.
class blocked_signals {
 public:
  blocked_signals() noexcept;
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals();

 private:
  sigset_t before_{};
};

/// The action that a signal requests from the server.
enum class request {
  end,     ///< SIGTERM, SIGINT
  reload,  ///< SIGHUP: reopen the log files, and read secrets and certificates again
};

/// Receives the server's signals synchronously, on one thread.
class signals {
 public:
  /// Blocks SIGTERM, SIGINT and SIGHUP in this thread and in threads that it starts later, so that only wait() receives them. SIGPIPE and
  /// SIGXFSZ become write errors instead of killing the process.
  signals();

  request wait() const;
  /// Returns nullopt on timeout.
  std::optional<request> wait_for(std::chrono::milliseconds time) const;

 private:
  sigset_t set_{};
};

}  // namespace crema::process
