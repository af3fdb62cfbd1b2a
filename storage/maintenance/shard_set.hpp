// The shards of a data directory or a backup, and whether they are all there and belong together.
//
// Each shard stores its number and the shard count. A backup of several also has a manifest, which names the history, the last record and
// the tail of each. Format: docs/formats/README.md.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <crema/placement.hpp>
#include "storage/node_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

inline constexpr const char* manifest_file_name = "manifest";

class shard_set {
 public:
  /// Opens no data file. Throws storage_error (format) where a shard or the manifest is missing, or there is a shard too many.
  explicit shard_set(const std::filesystem::path& directory);

  /// Of its shards, in order; the directory itself where it has none.
  const std::vector<std::filesystem::path>& directories() const noexcept { return directories_; }
  bool has_shard_directories() const noexcept { return has_shard_directories_; }
  /// Throws storage_error (format) where the data of directories()[shard] belong elsewhere, or name shards that are missing, or where
  /// their tail is missing or damaged.
  void check(std::size_t shard, const snapshot& data) const;
  /// Opens and checks a shard to restore from. In a backup, its journal includes its tail (journal_tail.hpp).
  std::unique_ptr<store> open_source(std::size_t shard, const node_store_options& options) const;

 private:
  std::vector<std::filesystem::path> directories_;
  bool has_shard_directories_ = false;
  std::vector<std::string> manifest_;  // a line for each shard; empty: there is none that counts
  std::vector<std::string> tails_;     // the end of each line, which names the tail; empty: it names none
};

/// Whether the directory has the shards of a backup, and no manifest.
bool lacks_manifest(const std::filesystem::path& directory);
/// Reads a shard of the running system, after it has waited for its journal to reach the sequence `end`.
using live_shard_reader = std::function<std::unique_ptr<snapshot>(shard_id shard, std::uint64_t end)>;
/// Extends all shards of a backup to the end of the furthest copy. Before write_manifest(). Throws storage_error; outdated: try again.
void write_tails(const std::filesystem::path& backup, const node_store_options& options, const live_shard_reader& read_live);
/// Completes a backup whose shards are all there. Throws storage_error.
void write_manifest(const std::filesystem::path& backup, const node_store_options& options);

/// Throws storage_error (format) unless `data` are this shard of so many. `name` is what the message calls them.
void require_shard_position(const snapshot& data, shard_position expected, const std::string& name);

}  // namespace crema::storage
