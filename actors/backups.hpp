#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include "core/ports/node_operations.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// Copies of a running store that are being made, each on a thread of its own.
class backups {
 public:
  explicit backups(const storage::store& of) : of_(of) {}
  ~backups() { end(); }

  /// `done` is called once, on any thread.
  void start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done);
  /// Those under way end soon, refused, and leave nothing. None starts afterwards.
  void cancel() { stop_.request_stop(); }
  /// Cancels, and waits for their end.
  void end();

 private:
  const storage::store& of_;
  std::stop_source stop_;
  std::mutex mutex_;
  struct backup {
    std::thread thread;
    std::shared_ptr<std::atomic<bool>> over;
  };
  std::vector<backup> under_way_;  // and some that are over
};

}  // namespace crema::actors
