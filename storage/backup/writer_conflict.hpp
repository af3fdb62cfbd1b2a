// Tells copies of a data directory from harmless branches. A lost answer or a failover also stores a log index twice, but with the same
// commit.
#pragma once

#include <set>

#include "storage/backup/backup_catalog.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// Two batches that have different commits at one log index.
struct writer_conflict {
  commit_batch first, second;
  std::uint64_t index = 0;  ///< the lowest one
};

/// By log index. None: the object is damaged.
std::map<std::uint64_t, std::string> read_commits(object_store& from, const std::string& shard_folder, const commit_batch& batch);

/// Pairs of ids.
using agreeing_batches = std::set<std::pair<std::uint64_t, std::uint64_t>>;

/// Reads only those batches of different writers that overlap, and that are not `known` to agree. It adds to those.
std::optional<writer_conflict> find_conflict(object_store& in, const std::string& shard_folder, const backup_catalog& stored,
                                             agreeing_batches* known = nullptr);

}  // namespace crema::storage
