// Restores the continuous backup into an empty node when it starts, on a thread of its own.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <future>
#include <optional>
#include <thread>

#include "app/commands/system_catalog.hpp"
#include "config/registry.hpp"
#include "core/base/process/process.hpp"

namespace crema::commands {

class automatic_restore {
 public:
  struct parts {
    const system_catalog& systems;
    const config::values& settings;
    std::string system;
    std::string folder;               ///< in the backup: empty, or "hotel/"
    std::filesystem::path directory;  ///< of the system's data
  };

  explicit automatic_restore(parts p) : parts_(std::move(p)) {}

  /// For a standalone node, before it opens its data. Does nothing if there are any. Throws std::runtime_error, also after a signal.
  void fill_empty_directory(const std::function<bool()>& is_cancelled);

  /// For a node of a cluster, as cluster::host_settings::first_state. The first call begins the restore. Thread-safe.
  std::optional<std::filesystem::path> first_state(shard_id shard);
  /// Call once the node has started. When all shards `are_bootstrapped`, what is left of the restore is removed.
  void watch(std::function<bool()> are_bootstrapped);
  /// Before `are_bootstrapped` becomes invalid.
  void stop() { thread_ = {}; }

 private:
  void restore(const std::stop_token& stop);

  const parts parts_;
  const std::filesystem::path work_ = parts_.directory / ".restore", restored_ = work_ / "data";
  std::atomic<bool> is_wanted_ = false;
  std::promise<bool> promise_;
  const std::shared_future<bool> has_restored_ = promise_.get_future();  // false: there is no backup
  std::jthread thread_;
};

}  // namespace crema::commands
