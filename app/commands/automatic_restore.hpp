// Restores the continuous backup when a node starts with an empty data directory (backup.autoRestore). The starting node calls this class,
// and the restore runs on a separate thread.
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
    std::string folder;               ///< the system's folder in the backup: empty, or "hotel/"
    std::filesystem::path directory;  ///< the system's data directory
  };

  explicit automatic_restore(parts p) : parts_(std::move(p)) {}

  /// Restores the backup for a standalone node, before the node opens its data. Does nothing if the directory already has data. Throws
  /// std::runtime_error if the restore fails or is cancelled, for example by a signal.
  void fill_empty_directory(const std::function<bool()>& is_cancelled);

  /// For a node of a cluster: implements cluster::host_settings::first_state. The first call begins the restore. Returns nullopt while the
  /// restore runs, an empty path if there is no backup, and otherwise the directory of the restored shard. Thread-safe.
  std::optional<std::filesystem::path> first_state(shard_id shard);
  /// Starts the thread that runs the restore when first_state() asks for it. Call this once the node has started. When `are_bootstrapped`
  /// returns true for the shards, the thread removes the restore's remaining files.
  void watch(std::function<bool()> are_bootstrapped);
  /// Stops and joins the thread. Call this before the callback `are_bootstrapped` becomes invalid.
  void stop() { thread_ = {}; }

 private:
  void restore(const std::stop_token& stop);

  const parts parts_;
  const std::filesystem::path work_ = parts_.directory / ".restore", restored_ = work_ / "data";
  std::atomic<bool> is_wanted_ = false;
  std::promise<bool> promise_;
  // The result of the restore. It is false if there is no backup.
  const std::shared_future<bool> has_restored_ = promise_.get_future();
  std::jthread thread_;
};

}  // namespace crema::commands
