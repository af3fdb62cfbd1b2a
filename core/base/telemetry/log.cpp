#include "core/base/telemetry/log.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <climits>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log_queue.hpp"
#include "core/base/text/text.hpp"

namespace crema::telemetry {

namespace {

// The most lines that may wait to be written. At about 200 bytes for each line, this limits the queue to 4 MB.
constexpr std::size_t queue_lines_max = 16384;
constexpr std::chrono::milliseconds gather{50};

constexpr auto text_pattern = "%Y-%m-%d %H:%M:%S.%e %^%-5l%$ %v";
constexpr auto json_head_pattern = R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l",)";

using viewed_field = std::pair<std::string_view, std::string_view>;

struct logging {
  std::filesystem::path directory;
  spdlog::sink_ptr console;
  std::unique_ptr<log_file> file;  // null without a directory
  std::unique_ptr<log_file> access_file;
  spdlog::sink_ptr access;  // null if the access log is off
  bool console_json = false;
  bool access_json = true;
  std::unique_ptr<log_queue> queue;
};

std::atomic<logging*> active{nullptr};
std::atomic<level> threshold{level::warn};
std::atomic<bool> stderr_muted{false};

mutex start_lock;
// Keeps the current and the previous `logging` object alive. A thread that read `active` just before stop_logging() may still use the
// previous object.
std::vector<std::unique_ptr<logging>>& all_started() REQUIRES(start_lock) {
  static std::vector<std::unique_ptr<logging>> list;
  return list;
}

spdlog::level::level_enum to_spdlog(level l) {
  switch (l) {
    case level::debug: return spdlog::level::debug;
    case level::info: return spdlog::level::info;
    case level::warn: return spdlog::level::warn;
    case level::error: break;
  }
  return spdlog::level::err;
}

constexpr auto needs_no_escape = [] {
  std::array<bool, 256> table{};
  for (std::size_t c = ' '; c < 0x7F; ++c) table[c] = c != '"' && c != '\\';
  return table;
}();

std::size_t plain_length(std::string_view s) {
  return static_cast<std::size_t>(std::find_if_not(s.begin(), s.end(), [](unsigned char c) { return needs_no_escape[c]; }) - s.begin());
}

// Log lines include client-controlled bytes, such as paths and headers. Escaping keeps each event on one line of valid UTF-8, without
// terminal control characters.
void append_escaped(std::string& out, std::string_view s) {
  for (;;) {
    const auto plain = plain_length(s);
    out.append(s.substr(0, plain));
    s.remove_prefix(plain);
    if (s.empty()) return;
    std::size_t length = 0;
    const auto c = take_character(s, length);
    if (c == no_character)
      out += "\\ufffd";
    else if (c == '"' || c == '\\')
      (out += '\\') += static_cast<char>(c);
    else if (is_control_character(c))
      append_unicode_escape(out, c);
    else
      out += s.substr(0, length);
    s.remove_prefix(length);
  }
}

std::string json_members(std::string_view message, const auto& fields) {
  std::string out;
  text_appender line(out);
  const auto member = [&](std::string_view name, std::string_view value) {
    line.append("\"").append(name).append("\":\"");
    plain_length(value) == value.size() ? (void)line.append(value) : append_escaped(line.flush(), value);
    line.push_back('"');
  };
  member("message", message);
  for (const auto& [name, value] : fields) {
    line.push_back(',');
    member(name, value);
  }
  line.flush();
  return out;
}

bool plain(std::string_view s) {
  for (const char c : s)
    // Where char is signed, `c <= ' '` also matches every non-ASCII byte.
    if (c <= ' ' || c == '"' || c == '\\' || c == '=' || c == 0x7F) return false;
  return !s.empty();
}

std::string text_line(std::string_view message, const auto& fields) {
  std::string out;
  append_escaped(out, message);
  for (const auto& [name, value] : fields) {
    out.append(" ").append(name).append("=");
    if (plain(value)) {
      out += value;
    } else {
      out += '"';
      append_escaped(out, value);
      out += '"';
    }
  }
  return out;
}

std::string line_of(bool json, std::string_view message, const auto& fields) {
  return json ? json_members(message, fields) : text_line(message, fields);
}

spdlog::details::log_msg message_of(level l, std::string_view line) {
  return {spdlog::string_view_t(), to_spdlog(l), spdlog::string_view_t(line.data(), line.size())};
}

void write(const logging& on, const spdlog::sink_ptr& to, level l, std::string_view line) { on.queue->add(to, message_of(l, line)); }

void write_everywhere(const logging& on, level l, std::string_view message, const auto& fields) {
  write(on, on.console, l, line_of(on.console_json, message, fields));
  if (on.file) write(on, on.file->sink(), l, json_members(message, fields));
}

// Writes several lines to standard error with one system call, whereas spdlog's own sinks make a call for each line. Used if standard error
// is not a terminal.
class gathering_stderr_sink final : public spdlog::sinks::base_sink<mutex> {
  void sink_it_(const spdlog::details::log_msg& line) override {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    // Writes of up to PIPE_BUF bytes are atomic, even if several processes share the pipe.
    if (lines_.size() + text.size() > PIPE_BUF) flush_();
    lines_.append(text.data(), text.size());
  }
  void flush_() override {
    std::fwrite(lines_.data(), 1, lines_.size(), stderr);
    std::fflush(stderr);
    lines_.clear();
  }

  std::string lines_;
};

// Formats a line as a JSON object. The payload holds the object's members (see json_members). The prefix with the time and the level is
// cached, because under load many lines have the same prefix.
class json_formatter final : public spdlog::formatter {
 public:
  void format(const spdlog::details::log_msg& line, spdlog::memory_buf_t& out) override {
    if (const head_of now{std::chrono::floor<std::chrono::milliseconds>(line.time), line.level}; std::exchange(last_, now) != now) {
      head_.clear();
      pattern_.format(line, head_);
    }
    out.append(head_);
    out.append(line.payload);
    out.append(std::string_view("}\n"));
  }
  std::unique_ptr<formatter> clone() const override { return std::make_unique<json_formatter>(); }

 private:
  using head_of = std::pair<spdlog::log_clock::time_point, spdlog::level::level_enum>;
  spdlog::pattern_formatter pattern_{json_head_pattern, spdlog::pattern_time_type::utc, ""};
  head_of last_;
  spdlog::memory_buf_t head_;
};

void set_format(spdlog::sinks::sink& sink, bool json) {
  if (json)
    sink.set_formatter(std::make_unique<json_formatter>());
  else
    sink.set_formatter(std::make_unique<spdlog::pattern_formatter>(text_pattern, spdlog::pattern_time_type::utc));
}

std::unique_ptr<log_file> make_file(const log_settings& settings, const char* name) {
  auto file = std::make_unique<log_file>(settings.directory / name, settings.file_bytes_max, settings.files_max);
  set_format(*file->sink(), true);
  return file;
}

void open_files(logging& on, const log_settings& settings) {
  if (!settings.directory.empty()) {
    std::filesystem::create_directories(settings.directory);
    on.directory = settings.directory;
    on.file = make_file(settings, "crema.log");
  }
  if (!settings.access_log) return;
  if (settings.directory.empty()) {
    on.access = on.console;
    on.access_json = on.console_json;
  } else {
    on.access_file = make_file(settings, "access.log");
    on.access = on.access_file->sink();
  }
}

// Starts writing the log files' dirty pages to disk. Otherwise the kernel would collect log lines for half a minute and write them all at
// once, and database commits would have to wait for that large write.
void write_back(const logging& on) {
  for (const int file : {STDERR_FILENO, on.file ? on.file->descriptor() : -1, on.access_file ? on.access_file->descriptor() : -1})
    (void)::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
}

// Replaces the recipient and text of each selected notification with asterisks. The file keeps its length, because the logger may be
// appending to it.
void redact_notifications_in(std::fstream& file, const std::function<bool(std::string_view)>& is_selected) {
  constexpr std::string_view before_text = R"("message":"To. )", before_id = R"(","notificationId":")";
  std::streamoff next = 0;
  for (std::string line; std::getline(file, line) && !file.eof();) {
    const auto start = std::exchange(next, next + std::ssize(line) + 1);
    const auto head = line.find(before_text), end = line.find(before_id, head);
    if (end == std::string::npos) continue;
    const auto text = head + before_text.size(), id = end + before_id.size();
    if (!is_selected(std::string_view(line).substr(id, line.find('"', id) - id))) continue;
    file.seekp(start + static_cast<std::streamoff>(text)) << std::string(end - text, '*') << std::flush;
    file.seekg(next);
  }
  if (!file.eof())
    throw std::runtime_error("Notifications could not be erased from a log file. Check the disk and the permissions of the log directory.");
}

}  // namespace

void start_logging(const log_settings& settings) {
  stop_logging();
  const lock_guard lock(start_lock);
  auto on = std::make_unique<logging>();
  try {
    const bool terminal = ::isatty(STDERR_FILENO) != 0;
    on->console_json = settings.format == log_settings::style::json || (settings.format == log_settings::style::automatic && !terminal);
    if (terminal)
      on->console = std::make_shared<spdlog::sinks::ansicolor_stderr_sink_mt>();
    else
      on->console = std::make_shared<gathering_stderr_sink>();
    set_format(*on->console, on->console_json);
    open_files(*on, settings);
  } catch (const std::exception& e) {  // spdlog_ex, filesystem_error
    throw std::runtime_error(std::string("The log files cannot be opened: ") + e.what());
  }
  on->queue = std::make_unique<log_queue>(queue_lines_max, gather, [&all = *on] { write_back(all); });
  threshold.store(settings.threshold);
  active.store(on.get());
  all_started().push_back(std::move(on));
  if (all_started().size() > 2) all_started().erase(all_started().begin());
}

void stop_logging() {
  const lock_guard lock(start_lock);
  auto* on = active.exchange(nullptr);
  if (on == nullptr) return;
  threshold.store(level::warn);
  if (const auto dropped = on->queue->dropped(); dropped > 0)
    write_everywhere(*on, level::warn, "Log lines were dropped: the log's queue was full", log_fields{{"lines", std::to_string(dropped)}});
  on->queue->stop();
}

void reopen_log_files() {
  const auto* on = active.load(std::memory_order_acquire);
  if (on == nullptr || !on->file) return;
  const auto line = line_of(on->console_json, "reopened the log files", log_fields{});
  // The callback runs on the writer thread, after all earlier lines have been written.
  on->queue->add_durable(on->console, nullptr, message_of(level::info, line), [on](bool) {
    for (auto* file : {on->file.get(), on->access_file.get()})
      if (file != nullptr && !file->reopen())
        std::fprintf(stderr, "a log file could not be reopened; check the log directory and its permissions\n");
  });
}

bool mute_log(bool muted) noexcept { return stderr_muted.exchange(muted); }

bool log_enabled(level l) noexcept { return l >= threshold.load(std::memory_order_relaxed); }

void log(level l, std::string_view message, log_fields fields) {
  if (!log_enabled(l)) return;
  if (const auto* on = active.load(std::memory_order_acquire))
    write_everywhere(*on, l, message, fields);
  else if (l >= level::warn && !stderr_muted)
    std::fprintf(stderr, "%s %s\n", l == level::warn ? "warning" : "error", text_line(message, fields).c_str());
}

void log_access(const access_line& line) {
  const auto* on = active.load(std::memory_order_acquire);
  if (on == nullptr || !on->access) return;
  const auto status = std::to_string(line.status), bytes = std::to_string(line.bytes), micros = std::to_string(line.micros);
  const viewed_field fields[] = {{"remote", line.remote}, {"method", line.method}, {"target", line.target},   {"status", status},
                                 {"bytes", bytes},        {"micros", micros},      {"traceId", line.trace_id}};
  write(*on, on->access, level::info, line_of(on->access_json, "request", fields));
}

void expire_access_log() {
  namespace fs = std::filesystem;
  const auto* on = active.load(std::memory_order_acquire);
  if (on == nullptr || !on->file) return;
  std::error_code ignored;  // errors are ignored, because the next call tries again
  constexpr std::string_view before_date = R"({"time":")";
  const auto now = std::time(nullptr);
  std::tm utc{};
  std::array<char, sizeof "2021-02-25"> today{};
  std::strftime(today.data(), today.size(), "%F", gmtime_r(&now, &utc));
  std::string first;
  if (std::getline(std::ifstream(on->directory / "access.log"), first) && first.starts_with(before_date))
    if (const auto date = first.substr(before_date.size(), today.size() - 1); date != today.data()) {
      fs::rename(on->directory / "access.log", on->directory / ("access." + date + ".log"), ignored);
      if (!ignored) reopen_log_files();
    }
  for (const auto& file : std::vector(fs::directory_iterator(on->directory, ignored), {}))
    if (const auto name = file.path().filename().string(); name.starts_with("access.") && name.ends_with(".log") && name != "access.log")
      if (file.last_write_time(ignored) < fs::file_time_type::clock::now() - std::chrono::weeks(1)) fs::remove(file, ignored);
}

void log_notification(std::string_view id, std::string_view to, std::string_view text, std::function<void(bool on_disk)> done) {
  const auto* on = active.load(std::memory_order_acquire);
  if (on == nullptr) return done(false);
  std::string message;
  text_appender(message).append("To. ").append(to).append(" ").append(text).flush();
  const viewed_field fields[] = {{"notificationId", id}};
  // The line is written regardless of the log level, because for the `log` adapter, this line is the delivery of the customer's
  // notification.
  const auto for_console = line_of(on->console_json, message, fields);
  if (!on->file) return on->queue->add_durable(on->console, nullptr, message_of(level::info, for_console), std::move(done));
  write(*on, on->console, level::info, for_console);
  on->queue->add_durable(on->file->sink(), on->file.get(),
                         message_of(level::info, on->console_json ? for_console : json_members(message, fields)), std::move(done));
}

void redact_notifications(const std::function<bool(std::string_view)>& is_selected) {
  const auto* on = active.load(std::memory_order_acquire);
  if (on == nullptr || !on->file) return;
  std::vector<std::fstream> files;  // open all files before changing any, because a log rotation may rename them meanwhile
  for (const auto& entry : std::filesystem::directory_iterator(on->directory))
    if (entry.path().filename().string().starts_with("crema.") && entry.path().extension() == ".log") files.emplace_back(entry.path());
  for (auto& file : files) redact_notifications_in(file, is_selected);
}

}  // namespace crema::telemetry
