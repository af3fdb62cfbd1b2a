// Assigns aggregates to shards. Placement affects performance: a transaction whose aggregates are all in one shard needs one commit, and a
// transaction across shards needs two.
//
// Each aggregate has an integer called its home, and is stored in the shard `home mod shards`. For an aggregate without a key, the home is
// its id; ids are allocated so that they match the chosen shard. For new and keyed aggregates, the context's declaration determines the
// home (see context_builder::placed_by). In a system that is split into microservices, the formula uses only the shards of the context's
// microservice.
#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>

namespace crema {

using shard_id = std::uint32_t;

/// The index of a shard, together with the total number of shards.
struct shard_position {
  shard_id shard = 0, shards = 1;
};

constexpr shard_id shard_of(std::uint64_t home, shard_id shards) noexcept { return static_cast<shard_id>(home % shards); }

/// A range of `count` consecutive shards that begins with `first`.
struct shard_range {
  shard_id first = 0, count = 1;

  constexpr shard_id end() const noexcept { return first + count; }
  constexpr bool contains(shard_id shard) const noexcept { return shard >= first && shard < end(); }
  constexpr shard_id of(std::uint64_t home) const noexcept { return first + shard_of(home, count); }
};

/// The index of a microservice, together with the total number of microservices. The default value represents a system that is not split.
///
/// In a system that is split into microservices, shard 0 is the coordination shard, which has no aggregates. The other shards are divided
/// equally among the microservices. FROZEN: never change this division, because it determines where data is stored.
struct microservice_position {
  shard_id index = 0, count = 1;
  friend bool operator==(const microservice_position&, const microservice_position&) = default;

  /// Returns the shards of this microservice, in a system with `all` shards.
  constexpr shard_range shards(shard_id all) const noexcept {
    if (count == 1) return {0, all};
    const auto each = (all - 1) / count;
    return {1 + index * each, each};
  }
  /// Converts a shard's position in the whole system to its position among the shards of its own microservice. That position determines
  /// which ids the shard allocates.
  constexpr shard_position within(shard_position in) const noexcept {
    if (count == 1) return in;
    const auto each = shards(in.shards).count;
    return {(in.shard + each - 1) % each, each};
  }
  /// Given the shard `other` of any microservice, returns the shard of this microservice that is responsible for the same aggregate ids.
  constexpr shard_id corresponding_shard(shard_position other) const noexcept { return shards(other.shards).first + within(other).shard; }
};

/// Returns the next aggregate id after `last` that belongs to the shard `in`. Pass 0 as `last` for the first id. With one shard, the ids
/// are 1, 2, 3 …; shard 1 of 3 allocates 1, 4, 7 …
constexpr std::uint64_t next_id_in_shard(std::uint64_t last, shard_position in) noexcept {
  const auto next = last + 1, beyond = next % in.shards;
  return next + (in.shard + in.shards - beyond) % in.shards;
}

/// Hashes the value by which an aggregate is placed (FNV-1a). FROZEN: the hash determines where data is stored.
constexpr std::uint64_t placement_hash(std::string_view text) noexcept {
  std::uint64_t hash = 14695981039346656037ULL;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  return hash ^ (hash >> 32U);
}
constexpr std::uint64_t placement_hash(std::integral auto number) noexcept {
  char text[8] = {};
  for (std::size_t i = 0; i < sizeof text; ++i) text[i] = static_cast<char>(static_cast<std::uint64_t>(number) >> (8 * i));
  return placement_hash(std::string_view(text, sizeof text));
}

}  // namespace crema
