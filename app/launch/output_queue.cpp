#include "app/launch/output_queue.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/process/mutex.hpp"
#include "core/base/process/process.hpp"
#include "core/base/text/text.hpp"

namespace crema::launch {

class output_queue::shared_state {
 public:
  void add(const std::string& line) {
    const lock_guard lock(mutex_);
    if (dropped_ > 0 || queued_.size() + line.size() > bytes_max)
      ++dropped_;
    else
      queued_ += line;
    changed_.notify_all();
  }

  void write_until_closed(int file) {
    process::name_thread("output");
    for (std::string text; !(text = take()).empty();) write(file, text);
  }

  // Closes the queue, and waits for the remaining output. Returns false if the thread is still writing after flush_time_max.
  bool close() {
    unique_lock lock(mutex_);
    is_closed_ = true;
    changed_.notify_all();
    return changed_.wait_for(lock, flush_time_max, [this]() REQUIRES(mutex_) { return has_ended_; });
  }

 private:
  // Waits for text to write. Returns an empty string once the queue is closed and all text is written.
  std::string take() {
    unique_lock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return is_closed_ || dropped_ > 0 || !queued_.empty(); });
    if (const auto count = std::exchange(dropped_, 0); count > 0)
      queued_ += "Lines dropped because the output was not read: " + std::to_string(count) + ". The log of each node is complete.\n";
    has_ended_ = queued_.empty();
    if (has_ended_) changed_.notify_all();
    return std::exchange(queued_, {});
  }

  // If the reader has closed its end, the text is discarded.
  static void write(int file, std::string_view text) {
    while (!text.empty()) {
      const auto size = ::write(file, text.data(), text.size());
      if (size < 0 && errno != EINTR && errno != EAGAIN) return;
      if (pollfd writable{file, POLLOUT, 0}; size < 0)
        ::poll(&writable, 1, -1);
      else
        text.remove_prefix(static_cast<std::size_t>(size));
    }
  }

  mutex mutex_;
  std::condition_variable changed_;
  std::string queued_ GUARDED_BY(mutex_);
  std::uint64_t dropped_ GUARDED_BY(mutex_) = 0;
  bool is_closed_ GUARDED_BY(mutex_) = false;
  bool has_ended_ GUARDED_BY(mutex_) = false;
};

output_queue::output_queue(int file)
    : state_(std::make_shared<shared_state>()), thread_([state = state_, file] { state->write_until_closed(file); }) {}

output_queue::~output_queue() {
  if (state_->close())
    thread_.join();
  else
    thread_.detach();
}

void output_queue::write_line(std::string_view line) const { state_->add(visible(line, "\n\t") + '\n'); }

}  // namespace crema::launch
