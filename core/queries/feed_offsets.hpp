// Which partition of a topic has an event, and how a consumer group's offsets are stored. The event feed (core/feed/) writes them, and a
// restore translates them.
//
// FROZEN: docs/formats/tables.md.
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

/// The number of buckets for a shard's aggregates. A partition is a set of buckets.
inline constexpr std::uint32_t buckets = 16;
constexpr std::uint32_t bucket_of(std::uint64_t id, std::uint32_t shards) noexcept {
  return static_cast<std::uint32_t>(id / shards % buckets);
}
/// Partitions of a topic in each shard, unless it is an alias that names another number.
inline constexpr std::uint32_t default_parts = 8;
/// The partitions of a topic with these `parts`. With one part, the events of all shards are merged into a single partition.
constexpr std::uint32_t count_partitions(std::uint32_t parts, std::uint32_t shards) noexcept { return parts == 1 ? 1 : parts * shards; }

/// After a recovery, the offsets in all partitions of the shard continue above those of any lost event. So an offset never names two
/// events, and a reader that has read lost ones continues with the first new one, wherever it keeps its position.
struct offset_jump {
  std::uint64_t sequence = 0;  ///< where the journal ended
  std::uint64_t offset = 0;    ///< of the next event in each partition

  /// `last`: the offset of the jump before, or 0. Lost data may have had later jumps, so the time in microseconds is the bound: no
  /// partition gets events that fast.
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
/// Adds the jump of one shard to those of a merged partition, whose sequences are offsets in /events. They stay ordered by sequence and by
/// offset: a later recovery that goes further back replaces an earlier one.
inline void add_merged_jump(std::vector<offset_jump>& to, offset_jump jump, shard_position in) {
  jump.sequence = jump.sequence * in.shards + in.shard;
  const auto replaces = [](const offset_jump& a, const offset_jump& b) { return a.sequence <= b.sequence && a.offset >= b.offset; };
  if (std::ranges::any_of(to, [&](const offset_jump& known) { return replaces(known, jump); })) return;
  std::erase_if(to, [&](const offset_jump& known) { return replaces(jump, known); });
  to.insert(std::ranges::upper_bound(to, jump.sequence, {}, &offset_jump::sequence), jump);
}
/// Of the shard's notes that have them, in order.
inline constexpr const char* offset_jumps_prefix = "jumps/";

/// The topic ("SYSTEM", "SYSTEM.CONTEXT" or "ALIAS=TOPIC/PARTS"), and the partition.
using partition_key = std::pair<std::string, std::uint32_t>;

struct committed_offset {
  std::uint64_t offset = 0;  ///< the next one to read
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
