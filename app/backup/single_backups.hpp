// Takes the backups that operators ask for. Each has the objects of a continuous backup that ended at its first base backup.
#pragma once

#include <future>

#include "actors/execution/clock.hpp"
#include "app/backup/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/node_operations.hpp"
#include "storage/node_store.hpp"

namespace crema::offsite {

/// Thread-safe.
class single_backups {
 public:
  struct parts {
    backup_settings settings;  ///< for the key
    storage::node_store_options store;
    std::vector<std::filesystem::path> shards;  ///< their directories on this node
    node_operations& node;                      ///< which copies the data
    const actors::clock& time;
  };
  using done_handler = std::function<void(std::optional<rejection>)>;

  explicit single_backups(parts p) : parts_(std::make_shared<const parts>(std::move(p))) {}

  /// `done` is called once, on another thread. A backup that fails leaves no files.
  void start(const std::filesystem::path& directory, done_handler done);
  /// Running backups fail promptly, once the node's copies are cancelled, too.
  void cancel() { stop_.request_stop(); }

 private:
  const std::shared_ptr<const parts> parts_;
  std::stop_source stop_;
  mutex mutex_;
  std::vector<std::future<void>> starting_ GUARDED_BY(mutex_);
};

}  // namespace crema::offsite
