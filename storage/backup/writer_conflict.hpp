// Detects that two copies of a data directory have written different commits to one backup. It is not enough to find two batches with the
// same log index: a retried upload or a failover also causes that, harmlessly. So the commits at that index are compared.
#pragma once

#include <set>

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

/// Pairs of ids of overlapping batches that are known to have the same commits.
using agreeing_batches = std::set<std::pair<std::uint64_t, std::uint64_t>>;

/// Returns the first pair of batches that have different commits at one log index, if any. It reads only overlapping batches of different
/// writers. `known` is a cache: its pairs are skipped, and each pair found to agree is added to it.
std::optional<writer_conflict> find_conflict(object_store& in, const std::string& shard_folder, const backup_catalog& stored,
                                             agreeing_batches* known = nullptr);

}  // namespace crema::storage
