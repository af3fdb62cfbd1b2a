// The launcher's output. A thread writes it, so a reader that pauses, as after Ctrl-S or behind `| less`, never stops the supervision.
//
// The descriptor cannot be made non-blocking instead: that flag would also reach the shell, which shares the terminal.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string_view>
#include <thread>

namespace crema::launch {

class output_queue {
 public:
  static constexpr std::size_t bytes_max = 1U << 20U;  ///< that wait; further lines are dropped, and the output says how many
  static constexpr std::chrono::seconds flush_time_max{2};

  /// `file` stays open as long as the process runs.
  explicit output_queue(int file);
  /// Gives up what is not written after flush_time_max.
  ~output_queue();

  /// Adds the end of the line, and escapes control characters. Does not block.
  void write_line(std::string_view line) const;

 private:
  class shared_state;
  const std::shared_ptr<shared_state> state_;  // the thread may outlive this object
  std::thread thread_;
};

}  // namespace crema::launch
