// Log lines on their way to their sinks: many threads add, one thread formats and writes. Private to base/telemetry.
//
// A line may have to last: its caller is told when it is on disk, or that it could not be brought there. All such lines of one round
// share one sync.
//
// The writing thread sleeps while lines gather, so that adding one costs a copy and not a wake-up of another thread: at three lines
// an order, that was a tenth of the node's time. Thread-safe.
#pragma once

#include <spdlog/details/log_msg.h>
#include <spdlog/sinks/sink.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace crema::telemetry {

/// A rotating log file that can be made to last: what was written before sync() is on disk after it, in whichever file rotation left it.
/// Used by the writing thread only.
class log_file {
 public:
  /// Opened for appending, and not rotated on opening: a restart goes on in the same file. Throws where it cannot be opened.
  log_file(const std::filesystem::path& path, std::uint64_t bytes_max, std::uint32_t files_max);

  const spdlog::sink_ptr& sink() const noexcept { return sink_; }
  /// Before a line that must last is written: from here on a rotation syncs what it closes.
  void begin() noexcept { open_->owes = true; }
  /// Goes on in a new file of the same name: a tool has moved the present one away. False: it cannot be opened, and lines are lost.
  bool reopen() noexcept;
  /// False: some of it may not be on disk, and is not tried again. The next line begins on a line of its own.
  bool sync() noexcept;
  /// -1: it is not open.
  int descriptor() const noexcept { return open_->stream != nullptr ? ::fileno(open_->stream) : -1; }

 private:
  struct state {
    std::FILE* stream = nullptr;  // spdlog's
    bool owes = false, failed = false;
    void write_out() noexcept;
  };
  const std::string path_;
  std::shared_ptr<state> open_;
  spdlog::sink_ptr sink_;
};

class log_queue {
 public:
  /// `lines_max`: beyond it lines are dropped and counted. `gather`: how long a line below warn may wait.
  /// `write_back` is called by the writing thread after every few hundred KiB.
  log_queue(
      std::size_t lines_max, std::chrono::milliseconds gather, std::function<void()> write_back = [] {});
  ~log_queue() { stop(); }

  /// From warn upwards, it and all lines before it are written at once. The sink outlives the queue.
  void add(const spdlog::sink_ptr& to, const spdlog::details::log_msg& line);

  /// `done(true)` when the line is in `file` on disk, `done(false)` where that failed or the queue is full. Called once, here or by the
  /// writing thread. The file outlives the queue; null: `to` is no file, and a line lasts when it is written.
  void add_lasting(const spdlog::sink_ptr& to, log_file* file, const spdlog::details::log_msg& line, std::function<void(bool)> done);

  /// Writes what is queued, and ends the thread. Lines that come later are dropped.
  void stop();

  std::uint64_t dropped() const noexcept { return dropped_.load(std::memory_order_relaxed); }

 private:
  struct entry {
    spdlog::sinks::sink* to;
    spdlog::log_clock::time_point at;
    spdlog::level::level_enum level;
    std::uint32_t bytes;
  };
  struct lasting {
    spdlog::sinks::sink* to;
    log_file* file;
    std::function<void(bool)> done;
  };
  struct round {
    std::vector<entry> lines;
    std::string text;  // of all of them
    std::vector<lasting> awaited;
  };
  bool put(spdlog::sinks::sink* to, const spdlog::details::log_msg& line, lasting* awaited);
  void run();
  static void write(const round& taken);

  const std::size_t lines_max_;
  const std::chrono::milliseconds gather_;
  const std::function<void()> write_back_;
  std::mutex mutex_;
  std::condition_variable wake_;
  round waiting_;
  bool urgent_ = false, ending_ = false;
  std::atomic<std::uint64_t> dropped_{0};
  std::thread thread_;
};

}  // namespace crema::telemetry
