// The launcher's output. A separate thread writes it, so a reader that pauses, as after Ctrl-S or with `| less`, never blocks the
// supervision of the nodes.
//
// Making the descriptor non-blocking is not an option, because that flag would also affect the shell, which shares the terminal.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string_view>
#include <thread>

namespace crema::launch {

class output_queue {
 public:
  /// The limit of the output that waits to be written. Further lines are dropped, and the output says how many.
  static constexpr std::size_t bytes_max = 1U << 20U;
  static constexpr std::chrono::seconds flush_time_max{2};

  /// The descriptor `file` must stay open as long as the process runs.
  explicit output_queue(int file);
  /// Waits up to flush_time_max for the remaining output to be written, and then abandons it.
  ~output_queue();

  /// Queues a line for output. Appends a newline, and escapes control characters. Does not block.
  void write_line(std::string_view line) const;

 private:
  class shared_state;
  const std::shared_ptr<shared_state> state_;  // the thread may outlive this object
  std::thread thread_;
};

}  // namespace crema::launch
