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

/// For drills: suspends the whole process for `time`. Returns at once; all threads stop shortly afterwards. Throws std::runtime_error if
/// the helper process that resumes it cannot be created.
void pause_soon(std::chrono::milliseconds time);

/// Opens /dev/null for each standard stream that the parent has closed. Otherwise the next file would get that descriptor and receive
/// terminal output. Call before any file is opened.
void open_standard_streams();

/// Names this thread for `top -H` and debuggers. Linux keeps 15 characters.
void name_thread(const std::string& name) noexcept;
/// Gives this thread batch scheduling (docs/adr/0138): it may wait for a free core instead of preempting the thread that wakes it. Its CPU
/// share is unchanged. Does nothing if the OS refuses.
void schedule_as_batch() noexcept;
/// Gives this thread a smaller share of a busy core than the other threads. Does nothing if the OS refuses.
void lower_thread_priority() noexcept;

/// The cores that this process may keep busy, as at the first call: the machine's, or fewer by its affinity or a container's limit. A limit
/// is rounded down, but not below 1.
unsigned available_cores() noexcept;

/// An unpredictable number. Other components receive randomness only as seeds and ids derived from it.
std::uint64_t random_number();
/// 32 hexadecimal digits from the kernel's generator. Any thread.
std::string random_token();

/// A listening socket that the parent hands down, as systemd's socket activation does:
/// the first of LISTEN_FDS sockets, where they are for this process (LISTEN_PID).
std::optional<int> inherited_socket();
/// The inherited socket's address: "127.0.0.1:8080", "[::]:8080". Empty where there is none, or it is no TCP socket.
std::string inherited_address();

// Notifications to a service manager such as systemd (sd_notify). They do nothing without one. Thread-safe.

enum class phase { ready, reloading, stopping };

/// `status`: a line for people, which `systemctl status` shows.
void notify_service_manager(phase now, const std::string& status);

/// The watchdog timeout (WatchdogSec), after which the service manager restarts a silent process; nullopt if there is none.
std::optional<std::chrono::milliseconds> watchdog_limit();
void notify_watchdog();

/// Threads that are started while it exists leave the process's signals to other threads, and get write errors instead of SIGPIPE and
/// SIGXFSZ. No handler changes.
class blocked_signals {
 public:
  blocked_signals() noexcept;
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals();

 private:
  sigset_t before_{};
};

/// What a signal asks for.
enum class request {
  end,     ///< SIGTERM, SIGINT
  reload,  ///< SIGHUP: open the log files anew, read secrets and certificates again
};

/// Receives the server's signals synchronously, on one thread.
class signals {
 public:
  /// Threads started afterwards leave these signals to wait(). SIGPIPE and SIGXFSZ become write errors instead of killing the process.
  signals();

  request wait() const;
  /// Returns nullopt on timeout.
  std::optional<request> wait_for(std::chrono::milliseconds time) const;

 private:
  sigset_t set_{};
};

}  // namespace crema::process
