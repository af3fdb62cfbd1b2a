// The continuous backup of one history, and its relation to the others at the same place. A restore begins a new history. Pure.
#pragma once

#include "storage/backup/backup_catalog.hpp"

namespace crema::storage {

class stored_history {
 public:
  /// Takes the keys below `folder`, which has the shards' folders.
  stored_history(const std::vector<std::string>& keys, std::string folder);

  const std::string& folder() const { return folder_; }
  /// Never empty.
  const std::vector<backup_catalog>& shards() const { return shards_; }
  /// Since when all shards have had a base backup. Nothing: one has never had any.
  std::optional<std::uint64_t> restorable_since_ms() const;
  std::uint64_t last_written_ms() const;
  /// As backup_catalog::before(), in each shard.
  stored_history before(std::uint64_t index) const;
  /// Whether this one descends from `other`, and began after its end. A trial restore beside a running node does not.
  bool succeeds(const stored_history& other) const;

 private:
  std::string folder_;
  std::vector<backup_catalog> shards_;
};

std::string folder_of_history(std::uint64_t id);
std::string folder_of_shard(const std::string& history_folder, std::size_t shard);

/// One that has never had a base backup does not count.
std::vector<stored_history> histories_in(const std::vector<std::string>& keys);
/// The history that has succeeded all others. Throws storage_error (format), which lists them, if only the operator can choose.
std::optional<stored_history> current_history(const std::vector<std::string>& keys);

}  // namespace crema::storage
