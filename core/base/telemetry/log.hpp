// Logging, with one line for each event. The console gets text if it is a terminal, and JSON lines otherwise. The lines are also written to
// rotating files under the data directory. Other code uses these functions, and never spdlog.
//
// Thread-safe. Logging never makes the caller wait for a disk: lines wait in a bounded queue for up to 50 ms, and a separate thread writes
// them. When the queue is full, new lines are dropped and counted.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace crema::telemetry {

enum class level : std::uint8_t { debug, info, warn, error };

struct log_settings {
  level threshold = level::info;
  std::filesystem::path directory;            ///< if empty, no log files are written
  std::uint64_t file_bytes_max = 16U << 20U;  ///< a file is rotated when it reaches this size
  std::uint32_t files_max = 5;
  bool access_log = true;
  /// `automatic` means text on a terminal, and JSON otherwise.
  enum class style : std::uint8_t { automatic, text, json } format = style::automatic;
};

/// Starts writing `crema.log` and `access.log` (JSON lines, UTC) into the directory. Without a directory, access lines go to the console
/// too. Call it once, before starting other threads. Until then, warnings and errors go to stderr as text. Throws std::runtime_error if the
/// directory cannot be created or a file cannot be opened.
void start_logging(const log_settings& settings);
/// Writes the queued lines, then reopens the log files. For external log rotation. Thread-safe.
void reopen_log_files();
/// Writes the queued lines, and stops the writer thread.
void stop_logging();
/// Sets whether warnings and errors are suppressed while logging has not been started. Returns the previous setting. The simulation uses
/// this.
bool mute_log(bool muted) noexcept;

using log_fields = std::initializer_list<std::pair<std::string_view, std::string>>;

/// Logs one line. `message` is constant text; variable values belong in `fields`. Never log a request body, a card number or a secret.
void log(level l, std::string_view message, log_fields fields = {});
bool log_enabled(level l) noexcept;

struct access_line {
  std::string_view remote, method, target;
  unsigned status = 0;
  std::uint64_t bytes = 0;
  std::int64_t micros = 0;
  std::string_view trace_id;
};
void log_access(const access_line& line);
/// Rotates the access log if its first line is from before today (UTC), and deletes access logs that were last written more than a week
/// ago. Blocks on the disk.
void expire_access_log();
/// Delivers a notification (a message to a customer) by writing its recipient, text and id to the log. This implements the `log`
/// notification adapter. `done` is called once, from any thread. It receives true when the line is durable in crema.log, or has been
/// written to the console if there is no log directory. It receives false if the write failed, the queue was full, or logging is not
/// running.
void log_notification(std::string_view id, std::string_view to, std::string_view text, std::function<void(bool on_disk)> done);
/// Erases the recipient and text of the selected customer notifications from crema.log and its rotated files. Blocks on the disk. Throws
/// std::runtime_error on failure.
void redact_notifications(const std::function<bool(std::string_view id)>& is_selected);

}  // namespace crema::telemetry
