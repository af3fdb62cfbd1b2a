// The shards of a directory, and whether they are all there. Each stores its number and the shard count.
#pragma once

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "storage/node_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Whether the directory of a shard says that its data are on other nodes, or has yet to get any.
bool lacks_replica(const std::filesystem::path& shard);

/// Throws storage_error (format) if `directory` is that of a single shard, instead of the data directory above it.
void refuse_shard_directory(const std::filesystem::path& directory);

class shard_set {
 public:
  /// Opens no data file. Throws storage_error (format) if the directory has no shards, or a shard is missing before another.
  explicit shard_set(const std::filesystem::path& directory);

  /// Of its shards, in order.
  const std::vector<std::filesystem::path>& directories() const noexcept { return directories_; }
  /// Throws storage_error (format) where the data of directories()[shard] belong elsewhere, or name shards that are missing.
  void check(std::size_t shard, const snapshot& data) const;
  /// Opens a shard to read, and checks it.
  std::unique_ptr<store> open_source(std::size_t shard, node_store_options options) const;

 private:
  std::vector<std::filesystem::path> directories_;
};

/// Throws storage_error (format) unless `data` are this shard of so many. `name` is what the message calls them.
void require_shard_position(const snapshot& data, shard_position expected, const std::string& name);

}  // namespace crema::storage
