// Tells the user how far an import is: with a bar on a terminal, and otherwise with one line each second.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>
#include <thread>

namespace crema::cli {

/// The clock that times retries and progress reports. Tests replace it.
struct import_clock {
  std::function<std::chrono::steady_clock::time_point()> now = [] { return std::chrono::steady_clock::now(); };
  std::function<void(std::chrono::milliseconds)> sleep = [](std::chrono::milliseconds pause) { std::this_thread::sleep_for(pause); };
};

class import_progress {
 public:
  /// If `is_terminal` is true, `out` must be standard error, which is a terminal.
  import_progress(std::ostream& out, bool is_terminal, const import_clock& clock);
  ~import_progress() { clear(); }
  import_progress(const import_progress&) = delete;
  import_progress& operator=(const import_progress&) = delete;

  /// `stage` is a text such as "Importing", and `unit` is what `done` and `total` count, or empty if a percentage is enough.
  void advance(const std::string& stage, std::uint64_t done, std::uint64_t total, const std::string& unit = {});
  /// Prints a line, unless a report was made within the last second.
  void mention(const std::string& line);
  void print(const std::string& line);
  /// Removes the bar, so that other output can follow.
  void clear();

 private:
  bool is_time_to_report(std::chrono::steady_clock::time_point now, std::chrono::milliseconds interval);

  std::ostream& out_;
  const bool is_terminal_;
  const import_clock& clock_;
  std::string stage_;
  std::uint64_t done_at_start_ = 0;
  std::chrono::steady_clock::time_point stage_began_, reported_;
  bool shows_bar_ = false;
};

}  // namespace crema::cli
