// The continuous backup of one timeline, and its relation to the other timelines at the same backup location. Each restore begins a new
// timeline. This file works only on listed keys, and does no I/O.
#pragma once

#include "storage/backup/backup_catalog.hpp"

namespace crema::storage {

class stored_timeline {
 public:
  /// Uses the keys below `folder`, which is the folder that contains the shards' folders.
  stored_timeline(const std::vector<std::string>& keys, std::string folder);

  const std::string& folder() const { return folder_; }
  /// The catalog of each shard. There is always at least one.
  const std::vector<backup_catalog>& shards() const { return shards_; }
  /// Returns the earliest time at which every shard had a base backup, and so the earliest time to which a restore can go. Returns nullopt
  /// if some shard has no base backup.
  std::optional<std::uint64_t> restorable_since_ms() const;
  std::uint64_t last_written_ms() const;
  /// Returns a copy that has, in each shard, only the batches and base backups that end before this log index.
  stored_timeline before(std::uint64_t index) const;
  /// Whether this timeline replaces `other`: it was restored from `other` after the last write to `other`. A trial restore replaces
  /// nothing, because the original node writes to `other` again, or marks a conflict there.
  bool succeeds(const stored_timeline& other) const;
  /// The keys of the conflict marks of all shards, each on a new, indented line.
  std::string conflict_lines() const;

 private:
  std::string folder_;
  std::vector<backup_catalog> shards_;
};

std::string folder_of_timeline(std::uint64_t id);
std::string folder_of_shard(const std::string& timeline_folder, std::size_t shard);

/// Returns the timelines that these keys belong to, except for timelines that have never had a base backup.
std::vector<stored_timeline> timelines_in(const std::vector<std::string>& keys);
/// Returns the timeline (the history since a restore) that has replaced all other timelines in these keys, or nullopt if the keys contain
/// no timeline. If no timeline has replaced all others, throws storage_error (format) with a list of the timelines, from which the operator
/// must choose. Also throws if the timeline has a conflict, unless the keys are relative to its folder, because the operator has chosen it.
std::optional<stored_timeline> current_timeline(const std::vector<std::string>& keys);

}  // namespace crema::storage
