#pragma once

#include <functional>
#include <future>
#include <optional>
#include <stop_token>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "core/ports/node_operations.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Runs a step of a backup, and says why it has failed.
std::optional<rejection> attempt_backup(const std::function<void()>& step);

/// The copies of a store that are being made for backups, each on its own thread.
class store_copier {
 public:
  /// Replaced in the simulation.
  struct threads {
    std::function<std::shared_future<void>(std::function<void()>)> spawn;
    std::function<void(const std::shared_future<void>&)> join;
  };
  explicit store_copier(const store& of);
  store_copier(const store& of, threads on) : of_(of), threads_(std::move(on)) {}
  ~store_copier() { end(); }

  /// `done` is called once, on any thread.
  void start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done);
  /// Running backups fail promptly and leave no files. No new backup starts.
  void cancel() { stop_.request_stop(); }
  /// Cancels all backups and waits for them.
  void end();

 private:
  const store& of_;
  const threads threads_;
  std::stop_source stop_;
  mutex mutex_;
  std::vector<std::shared_future<void>> under_way_ GUARDED_BY(mutex_);  // may include finished backups
};

}  // namespace crema::storage
