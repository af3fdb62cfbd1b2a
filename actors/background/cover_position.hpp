#pragma once

#include <algorithm>
#include <cstdint>

#include "actors/journal/journal.hpp"
#include "actors/journal/record_clock.hpp"

namespace crema::actors {

/// For a commit that stores a position in another shard's journal: makes this shard's journal reach that position. So if the shards of a
/// backup end at one sequence, each has all that another one has taken from it.
inline void cover_position(append_request& commit, std::uint64_t position, journal& own, record_clock& records) {
  if (position <= own.next_sequence()) return;
  if (!commit.record) commit.record = records.new_record({});
  commit.not_before = std::max(commit.not_before, position - 1);
}

}  // namespace crema::actors
