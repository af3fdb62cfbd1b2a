// Takes the one-time backups that an operator requests with `crema backup`. A single backup has the same format as a continuous backup that
// ended right after its first base backup.
#pragma once

#include <future>

#include "actors/execution/clock.hpp"
#include "config/backup_settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/node_operations.hpp"
#include "storage/node_store.hpp"

namespace crema::offsite {

/// Runs single backups in the background. Thread-safe.
class single_backups {
 public:
  struct parts {
    backup_settings settings;  ///< provides the encryption key
    storage::node_store_options store;
    std::vector<std::filesystem::path> shards;  ///< the directories of the shards on this node
    node_operations& node;                      ///< makes the copies of the data files
    const actors::clock& time;
  };
  using done_handler = std::function<void(std::optional<rejection>)>;

  explicit single_backups(parts p) : parts_(std::make_shared<const parts>(std::move(p))) {}

  /// Starts a backup into `directory`. `done` is called once, on another thread. A backup that fails leaves no files behind.
  void start(const std::filesystem::path& directory, done_handler done);
  /// Makes running backups fail promptly. The caller must also cancel the node's copying of data files.
  void cancel() { stop_.request_stop(); }

 private:
  const std::shared_ptr<const parts> parts_;
  std::stop_source stop_;
  mutex mutex_;
  std::vector<std::future<void>> starting_ GUARDED_BY(mutex_);
};

}  // namespace crema::offsite
