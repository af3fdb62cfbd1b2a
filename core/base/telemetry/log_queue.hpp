// The queue of log lines: many threads add, and one thread formats and writes. Private to core/base/telemetry.
//
// A caller can ask for a line to be durable, and is then told the result. All such lines of one round share a sync.
//
// The writer sleeps while lines accumulate, so adding a line costs a copy but no wake-up. At three lines per order, wake-ups took a tenth
// of the node's time. Thread-safe.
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
  /// Opened for appending, and not rotated on opening: a restart goes on in the same file. Throws where it cannot be opened.
  log_file(const std::filesystem::path& path, std::uint64_t bytes_max, std::uint32_t files_max);

  const spdlog::sink_ptr& sink() const noexcept { return sink_; }
  /// Call before writing a durable line: rotation then syncs the file that it closes.
  void begin() noexcept { open_->require_sync = true; }
  /// Reopens the file after external rotation. Returns false if that fails; lines are then lost.
  bool reopen() noexcept;
  /// Returns false if some lines may not be durable. They are not retried, and the next entry starts on a new line.
  bool sync() noexcept;
  /// -1: it is not open.
  int descriptor() const noexcept { return open_->stream != nullptr ? ::fileno(open_->stream) : -1; }

 private:
  struct state {
    std::FILE* stream = nullptr;  // spdlog's
    bool require_sync = false, failed = false;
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
  /// writing thread. The file outlives the queue; null: `to` is not a file, and a written line counts as durable.
  void add_durable(const spdlog::sink_ptr& to, log_file* file, const spdlog::details::log_msg& line, std::function<void(bool)> done);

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
  mutex mutex_;
  std::condition_variable wake_;
  round waiting_ GUARDED_BY(mutex_);
  bool urgent_ GUARDED_BY(mutex_) = false, ending_ GUARDED_BY(mutex_) = false;
  std::atomic<std::uint64_t> dropped_{0};
  std::thread thread_;
};

}  // namespace crema::telemetry
