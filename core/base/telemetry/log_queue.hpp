// The queue of log lines: many threads add, and one thread formats and writes. Private to core/base/telemetry.
//
// A caller can request that a line is made durable, and then receives the result in a callback. The writer handles the queued lines in
// batches, and all durable lines of one batch share one sync.
//
// The writer sleeps while lines accumulate, so adding a line costs a copy but no wake-up. For example, in a system that logs three lines
// for each customer order, a wake-up for each line would take a tenth of the node's time. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/log_spdlog.hpp"

namespace crema::telemetry {

/// A rotating log file. sync() makes all earlier writes durable, even across a rotation. Used only by the writer thread.
class log_file {
 public:
  /// Opens the file for appending without rotating it, so a restarted process continues the same file. Throws if the file cannot be opened.
  log_file(const std::filesystem::path& path, std::uint64_t bytes_max, std::uint32_t files_max);

  const spdlog::sink_ptr& sink() const noexcept { return sink_; }
  /// Call this before writing a line that must become durable. It makes sure that the file is synced even if it is rotated before the next
  /// sync().
  void begin() noexcept { open_->require_sync = true; }
  /// Reopens the file after external rotation. Returns false if that fails; lines are then lost.
  bool reopen() noexcept;
  /// Makes the written lines durable. Returns false if some lines may not be durable. Those lines are not written again, and the next entry
  /// starts on a new line.
  bool sync() noexcept;
  /// The file descriptor, or -1 if the file is not open.
  int descriptor() const noexcept { return open_->stream != nullptr ? ::fileno(open_->stream) : -1; }

 private:
  struct state {
    std::FILE* stream = nullptr;  // owned by spdlog
    bool require_sync = false, failed = false;
    void write_out() noexcept;
  };
  const std::string path_;
  std::shared_ptr<state> open_;
  spdlog::sink_ptr sink_;
};

class log_queue {
 public:
  /// If `lines_max` lines are waiting, further lines are dropped and counted. `gather` is how long a debug or info line may wait. The
  /// writer thread calls `write_back` after every few hundred KiB.
  log_queue(
      std::size_t lines_max, std::chrono::milliseconds gather, std::function<void()> write_back = [] {});
  ~log_queue() { stop(); }

  /// Queues a line. A warning or an error is written immediately, together with all earlier lines. The sink must outlive the queue.
  void add(const spdlog::sink_ptr& to, const spdlog::details::log_msg& line);

  /// Queues a line, and calls `done(true)` when the line is durable in `file`. Calls `done(false)` if the write failed or the queue is
  /// full. `done` is called once, by this function or by the writer thread. The file must outlive the queue. If `file` is null, `to` is not
  /// a file, and a line counts as durable once it is written.
  void add_durable(const spdlog::sink_ptr& to, log_file* file, const spdlog::details::log_msg& line, std::function<void(bool)> done);

  /// Writes the queued lines, and stops the writer thread. Lines that are added later are dropped.
  void stop();

  std::uint64_t dropped() const noexcept { return dropped_.load(std::memory_order_relaxed); }

 private:
  struct entry {
    spdlog::sinks::sink* to;
    spdlog::log_clock::time_point at;
    spdlog::level::level_enum level;
    std::uint32_t bytes;
  };
  struct durable_line {
    spdlog::sinks::sink* to;
    log_file* file;
    std::function<void(bool)> done;
  };
  struct round {
    std::vector<entry> lines;
    std::string text;  // the text of all lines, concatenated
    std::vector<durable_line> awaited;
  };
  bool put(spdlog::sinks::sink* to, const spdlog::details::log_msg& line, durable_line* awaited);
  void run();
  static void write(const round& taken);

  const std::size_t lines_max_;
  const std::chrono::milliseconds gather_;
  const std::function<void()> write_back_;
  mutex mutex_;
  std::condition_variable wake_;
  round waiting_ GUARDED_BY(mutex_);
  bool urgent_ GUARDED_BY(mutex_) = false, ending_ GUARDED_BY(mutex_) = false;
  std::atomic<std::uint64_t> dropped_{0};
  std::thread thread_;
};

}  // namespace crema::telemetry
