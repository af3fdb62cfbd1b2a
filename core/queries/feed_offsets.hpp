// Defines which partition of a topic an event belongs to, and how a consumer group's offsets are stored. The event feed (core/feed/) writes
// these offsets, and a restore translates them.
//
// The assignment and the formats are FROZEN (docs/internals/formats/tables.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/placement.hpp>
#include "core/encoding/codec.hpp"

namespace crema::feed {

/// The aggregates of a shard are divided into this many buckets. A partition is a set of buckets.
inline constexpr std::uint32_t buckets = 16;
constexpr std::uint32_t bucket_of(std::uint64_t id, std::uint32_t shards) noexcept {
  return static_cast<std::uint32_t>(id / shards % buckets);
}
/// The number of partitions that a topic has in each shard, unless the topic is an alias that specifies another number.
inline constexpr std::uint32_t default_parts = 8;
/// The total number of partitions of a topic that has `parts` partitions in each shard. If `parts` is 1, the events of all shards are
/// merged into a single partition.
constexpr std::uint32_t count_partitions(std::uint32_t parts, std::uint32_t shards) noexcept { return parts == 1 ? 1 : parts * shards; }

/// A jump in the offsets of the event feed. After a recovery that may have lost events, all partitions of the shard continue at an offset
/// above that of any lost event. So an offset never refers to two different events. A consumer that had read events before they were lost
/// continues with the first new event, even if the consumer stores its position outside Crema.
struct offset_jump {
  std::uint64_t sequence = 0;  ///< the end of the journal at the recovery
  std::uint64_t offset = 0;    ///< the offset of the next event in each partition

  /// Computes the offset at which a shard continues after a recovery. `last` is the offset of the previous such jump, or 0. The lost data
  /// may have contained later jumps, so `last` is not a safe base. Instead, the new offset is the current time in microseconds. No earlier
  /// offset can exceed that, because a partition gets less than one event per microsecond.
  static offset_jump after(std::uint64_t last, std::uint64_t sequence, std::uint64_t now_ms) {
    constexpr std::uint64_t without_clock = 1ULL << 32U;
    return {sequence, now_ms * 1000 > std::max(last, without_clock) ? now_ms * 1000 : last + without_clock};
  }
  std::string encode() const {
    std::string out;
    for (const auto n : {sequence, offset}) wire::put_varint(out, n);
    return out;
  }
  /// Throws decode_error.
  static offset_jump decode(std::string_view note) {
    wire::reader in(note);
    return {in.varint(), in.varint()};
  }
};
/// Adds one shard's offset jump to `to`, the list of jumps of a partition that merges several shards. The jump's `sequence` is converted
/// from a position in the shard's journal to a position in /events, the stream of all shards.
///
/// If a later recovery goes further back in the journal than an earlier recovery, the later jump replaces the earlier jump. This keeps the
/// list ordered both by `sequence` and by `offset`.
inline void add_merged_jump(std::vector<offset_jump>& to, offset_jump jump, shard_position in) {
  jump.sequence = jump.sequence * in.shards + in.shard;
  const auto replaces = [](const offset_jump& a, const offset_jump& b) { return a.sequence <= b.sequence && a.offset >= b.offset; };
  if (std::ranges::any_of(to, [&](const offset_jump& known) { return replaces(known, jump); })) return;
  std::erase_if(to, [&](const offset_jump& known) { return replaces(jump, known); });
  to.insert(std::ranges::upper_bound(to, jump.sequence, {}, &offset_jump::sequence), jump);
}
/// A shard stores its offset jumps, in order, under keys with this prefix. The entries are called notes in feed_source.hpp.
inline constexpr const char* offset_jumps_prefix = "jumps/";

/// The topic ("SYSTEM", "SYSTEM.CONTEXT" or "ALIAS=TOPIC/PARTS"), and the partition.
using partition_key = std::pair<std::string, std::uint32_t>;

struct committed_offset {
  std::uint64_t offset = 0;  ///< the offset of the next event to read
  std::string metadata;      ///< set by the consumer
};
using offset_map = std::map<partition_key, committed_offset>;

inline std::string encode_offsets(const offset_map& offsets) {
  std::string out;
  for (const auto& [key, at] : offsets) {
    wire::put_bytes(out, key.first);
    wire::put_varint(out, key.second);
    wire::put_varint(out, at.offset);
    wire::put_bytes(out, at.metadata);
  }
  return out;
}

/// Throws decode_error.
inline offset_map decode_offsets(std::string_view bytes) {
  offset_map offsets;
  for (wire::reader in(bytes); !in.done();) {
    const partition_key key{std::string(in.bytes()), static_cast<std::uint32_t>(in.varint())};
    offsets[key] = {in.varint(), std::string(in.bytes())};
  }
  return offsets;
}

}  // namespace crema::feed
