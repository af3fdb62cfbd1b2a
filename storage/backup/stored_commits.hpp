// Reads the commits of a backup, and finds different commits for one log index. The lease (writer_lease.hpp) prevents those, unless a
// writer could not reach the store. Two batches with the same log index prove nothing: a retried upload or a failover also causes that.
#pragma once

#include "storage/backup/backup_catalog.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// Two batches that have different commits at one log index.
struct writer_conflict {
  commit_batch first, second;
  std::uint64_t index = 0;  ///< the lowest log index at which the batches differ
};

/// Returns the batch's commits by log index. The result is empty if the object is damaged.
std::map<std::uint64_t, std::string> read_commits(object_store& from, const std::string& shard_folder, const commit_batch& batch);

/// Returns the first pair of batches that have different commits at one log index, if any. It reads only overlapping batches of different
/// writers.
std::optional<writer_conflict> find_conflict(object_store& in, const std::string& shard_folder, const backup_catalog& stored);

}  // namespace crema::storage
