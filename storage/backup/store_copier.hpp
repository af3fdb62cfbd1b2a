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

/// Runs one step of a backup. If the step throws, returns the error as a rejection for the client.
std::optional<rejection> attempt_backup(const std::function<void()>& step);

/// Makes copies of a store for backups, each on a separate thread, and tracks the running copies.
class store_copier {
 public:
  /// How threads are started and joined. The simulation replaces these functions.
  struct threads {
    std::function<std::shared_future<void>(std::function<void()>)> spawn;
    std::function<void(const std::shared_future<void>&)> join;
  };
  explicit store_copier(const store& of);
  store_copier(const store& of, threads on) : of_(of), threads_(std::move(on)) {}
  ~store_copier() { end(); }

  /// Starts a copy. `done` is called once, on any thread.
  void start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done);
  /// Makes running backups fail promptly, without leaving files. No new backup starts afterwards.
  void cancel() { stop_.request_stop(); }
  /// Cancels all backups and waits for them.
  void end();

 private:
  const store& of_;
  const threads threads_;
  std::stop_source stop_;
  mutex mutex_;
  std::vector<std::shared_future<void>> in_flight_ GUARDED_BY(mutex_);  // may include finished backups
};

}  // namespace crema::storage
