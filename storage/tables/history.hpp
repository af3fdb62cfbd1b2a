// Changes to a shard that has lost its latest records, and will give their sequences to others. The caller commits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "storage/store.hpp"

namespace crema::storage {

/// A backup of data that have a history, on which no node has run yet. Its original may have gone on.
bool is_backup(const snapshot& s);

/// Gives the data the history `id`, which is random. Of the event feed's notes it keeps what a restore keeps: so the members of consumer
/// groups join again, and go on at their committed offsets instead of those in their memory.
void begin_history(transaction& tx, std::uint64_t id);

/// A shard drops a message whose id is not above the last one that arrived from its sender. This lowers that mark to the end of each
/// sender's journal. `next_sequences`: by shard.
void rewind_arrivals(transaction& tx, std::span<const std::uint64_t> next_sequences, std::size_t contexts);

}  // namespace crema::storage
