#pragma once

#include "storage/maintenance/maintenance.hpp"

namespace crema::storage {

/// Prepares `copy`, a copy of one shard of `from`, to go on beside shards that have not stopped. Its journal resumes far behind all that
/// the others may have seen of it, and it gets again what they have delivered. `from.cut` keeps all. Throws storage_error.
void resume_lost_shard(const data_source& from, shard_id shard, store& copy, const system_declaration& system, timestamp now);

}  // namespace crema::storage
