// The shards of a data directory or a backup, and whether they are all there and belong together.
//
// Each shard says which of how many it is. A backup of several also has a manifest, which names the history and the last record of each.
// Format: docs/formats/README.md.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "storage/node_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr const char* manifest_file_name = "manifest";
/// Beside the manifest while an incremental backup is unfinished: shards may be ahead of the manifest.
inline constexpr const char* updating_file_name = "updating";

class shard_set {
 public:
  /// Opens no data file. Throws storage_error (format) where a shard or the manifest is missing, or there is a shard too many.
  explicit shard_set(const std::filesystem::path& directory);

  /// Of its shards, in order; the directory itself where it has none.
  const std::vector<std::filesystem::path>& directories() const noexcept { return directories_; }
  bool has_shard_directories() const noexcept { return has_shard_directories_; }
  /// Throws storage_error (format) where the data of directories()[shard] belong elsewhere, or name shards that are missing.
  void check(std::size_t shard, const snapshot& data) const;

 private:
  std::vector<std::filesystem::path> directories_;
  bool has_shard_directories_ = false, is_updating_ = false;
  std::vector<std::string> manifest_;  // a line for each shard; empty: there is none that counts
};

/// Whether `later` is the same shard of the same history, and its journal goes on from that of `earlier`.
bool continues(const snapshot& later, const snapshot& earlier);

/// Whether the directory has the shards of a backup, and no manifest.
bool lacks_manifest(const std::filesystem::path& directory);
/// Completes a backup whose shards are all there. Throws storage_error.
void write_manifest(const std::filesystem::path& backup, node_store_options options);

/// Throws storage_error (format) unless `data` are this shard of so many. `name` is what the message calls them.
void require_shard_place(const snapshot& data, shard_place expected, const std::string& name);

}  // namespace crema::storage
