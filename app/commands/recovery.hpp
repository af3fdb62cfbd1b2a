// `crema cluster recover`: recovers a cluster from the data of its last node.
#pragma once

#include <filesystem>
#include <vector>

#include "app/commands/system_catalog.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

/// Makes each replica the only member of its shard, in a new history. Each shard may lack another amount of its latest records, so
/// whatever one shard knows about the end of another is set back to that end. Throws storage_error.
void recover_shards(const system_catalog& systems, const std::vector<std::filesystem::path>& shards,
                    const storage::node_store_options& options);

}  // namespace crema::commands
