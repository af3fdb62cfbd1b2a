// Repeats, in restored data, the erasures that their backup lacks. No node may use the data.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "storage/erasure/erasure.hpp"

namespace crema::storage {

/// The erasures of a backup and of a list (to_erasure_list), for data with so many shards. Those that the backup has not finished in all
/// its shards begin again. `secret`: random. Throws storage_error.
erasures_by_id erasures_to_restore(std::span<const store* const> backup, const std::string& list, shard_id shards,
                                   const std::string& secret);

/// Stores the erasures, redacts, and requests the purge with the number `now`. Returns how many erasures need a running node to continue.
std::size_t restore_erasures(std::span<store* const> shards, const system_declaration& system, erasures_by_id all, timestamp now);

/// Continues the requested purge of a store that works in the foreground. Returns true once it is complete.
bool continue_purge(store& s);

}  // namespace crema::storage
