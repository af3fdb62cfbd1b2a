// Log lines on their way to their sinks: many threads add, one thread formats and writes.
//
// A line may have to last: who adds it is told when it is on disk, or that it could not be brought there. All such lines of one round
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
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "base/telemetry/log_file.hpp"

namespace crema::telemetry {

class log_queue {
 public:
  /// `lines_max`: beyond it lines are dropped and counted. `gather`: how long a line below warn may wait.
  /// `write_back` is called by the writing thread after every few hundred KiB.
  log_queue(
      std::size_t lines_max, std::chrono::milliseconds gather, std::function<void()> write_back = [] {});
  ~log_queue() { stop(); }
  log_queue(const log_queue&) = delete;
  log_queue& operator=(const log_queue&) = delete;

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
