#pragma once

#include <algorithm>
#include <cstdint>

#include "actors/journal/journal.hpp"
#include "actors/journal/record_clock.hpp"

namespace crema::actors {

/// Extends `commit`, which stores a read position in another shard's journal, so that this shard's own journal reaches at least that
/// position. Backups rely on this: if all shards of a backup end at the same sequence, then every record that one shard has read from
/// another shard is also in the backup.
inline void cover_position(append_request& commit, std::uint64_t position, journal& own, record_clock& records) {
  if (position <= own.next_sequence()) return;
  if (!commit.record) commit.record = records.new_record({});
  commit.not_before = std::max(commit.not_before, position - 1);
}

}  // namespace crema::actors
