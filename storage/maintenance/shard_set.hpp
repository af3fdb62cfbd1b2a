// Finds the shards of a data directory, and checks that none is missing. Each shard stores its own number and the number of shards.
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

/// Whether a shard's directory has no replica: it is marked as having its data on other nodes, or it has not received any data yet.
bool lacks_replica(const std::filesystem::path& shard);

/// Throws storage_error (format) if `directory` is the directory of a single shard, instead of the data directory above it.
void reject_shard_directory(const std::filesystem::path& directory);

class shard_set {
 public:
  /// Opens no data file. Throws storage_error (format) if the directory has no shards, or a shard is missing before another.
  explicit shard_set(const std::filesystem::path& directory);

  /// The directories of the shards, in order.
  const std::vector<std::filesystem::path>& directories() const noexcept { return directories_; }
  /// Throws storage_error (format) if `data`, from directories()[shard], belong to another shard, or show that shards are missing.
  void check(std::size_t shard, const snapshot& data) const;
  /// Opens a shard to read, and checks it.
  std::unique_ptr<store> open_source(std::size_t shard, node_store_options options) const;

 private:
  std::vector<std::filesystem::path> directories_;
};

/// Throws storage_error (format) unless `data` have the expected shard number and number of shards. The error message refers to the data as
/// `name`.
void require_shard_position(const snapshot& data, shard_position expected, const std::string& name);

}  // namespace crema::storage
