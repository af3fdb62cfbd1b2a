#include "app/cli/import_progress.hpp"

#include <algorithm>
#include <cstdio>
#include <ostream>
#include <utility>

#include "app/cli/terminal.hpp"
#include "core/base/text/time_left.hpp"

namespace crema::cli {

namespace {

constexpr std::chrono::milliseconds line_interval{1000}, bar_interval{100};

// The stream would escape the control characters.
void redraw_last_line(const std::string& text) { (void)std::fputs(("\r" + text + "\x1b[K").c_str(), stderr); }

}  // namespace

import_progress::import_progress(std::ostream& out, bool is_terminal, const import_clock& clock)
    : out_(out), is_terminal_(is_terminal), clock_(clock), reported_(clock.now()) {}

bool import_progress::is_time_to_report(std::chrono::steady_clock::time_point now, std::chrono::milliseconds interval) {
  if (now - reported_ < interval) return false;
  reported_ = now;
  return true;
}

void import_progress::advance(const std::string& stage, std::uint64_t done, std::uint64_t total, const std::string& unit) {
  const auto now = clock_.now();
  if (stage != stage_) {
    stage_ = stage;
    stage_began_ = now;
    done_at_start_ = done;
  }
  if (done == done_at_start_ || !is_time_to_report(now, is_terminal_ ? bar_interval : line_interval)) return;
  total = std::max(total, done);
  const auto left = time_left(now - stage_began_, done - done_at_start_, total - done_at_start_) + " left";
  const auto percent = std::to_string(100 * done / total) + " %";
  if (!is_terminal_)
    return print(stage + ": " + (unit.empty() ? percent : std::to_string(done) + " of " + std::to_string(total) + " " + unit) + ", " +
                 left + ".");
  constexpr std::size_t bar_columns = 20, stage_columns = 28;  // the line fits into 80 columns
  const auto filled = bar_columns * done / total;
  redraw_last_line(one_line(stage, stage_columns) + " [" + std::string(filled, '#') + std::string(bar_columns - filled, '-') + "] " +
                   percent + ", " + left);
  shows_bar_ = true;
}

void import_progress::mention(const std::string& line) {
  if (is_time_to_report(clock_.now(), line_interval)) print(line);
}

void import_progress::print(const std::string& line) {
  clear();
  out_ << line << std::endl;
}

void import_progress::clear() {
  if (std::exchange(shows_bar_, false)) redraw_last_line({});
}

}  // namespace crema::cli
