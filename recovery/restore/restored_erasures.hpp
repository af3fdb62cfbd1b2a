// Applies to restored data the erasures that the backup lacks, so that a restore does not bring a person's data back. Called during a
// restore, while no node uses the data.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "storage/erasure/erasure.hpp"

namespace crema::recovery {

/// Returns the erasures from the backup and from `list` (see to_erasure_list), prepared for data with `shards` shards. An erasure that the
/// backup has not finished in all of its shards starts again. `secret` is a random text for pseudonyms. Throws storage_error.
storage::erasures_by_id erasures_to_restore(std::span<const storage::store* const> backup, const std::string& list, shard_id shards,
                                            const std::string& secret);

/// Stores the erasures, and removes the personal data from the records. It also requests a purge, which removes the deleted bytes from the
/// files on disk. `now` is used as the number that identifies the purge request. Returns how many erasures are unfinished and need a
/// running node to continue.
std::size_t restore_erasures(std::span<storage::store* const> shards, const system_declaration& system, storage::erasures_by_id all,
                             timestamp now);

/// Continues the requested purge of a store that has no background threads. Returns true once the purge is complete.
bool continue_purge(storage::store& s);

}  // namespace crema::recovery
