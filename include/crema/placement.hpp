// Assigns aggregates to shards. A chain whose aggregates share a shard has one leader and one commit; any other takes two commits.
//
// Each aggregate has an integer home, and is stored in shard `home mod shards`. For a numbered aggregate, the home is its number, which is
// allocated to match its shard. The context declares the home of new and keyed aggregates. In a system that is split into microservices,
// only the shards of the context's microservice count.
#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>

namespace crema {

using shard_id = std::uint32_t;

/// A shard's index, and the number of shards.
struct shard_position {
  shard_id shard = 0, shards = 1;
};

constexpr shard_id shard_of(std::uint64_t home, shard_id shards) noexcept { return static_cast<shard_id>(home % shards); }

/// Consecutive shards.
struct shard_range {
  shard_id first = 0, count = 1;

  constexpr shard_id end() const noexcept { return first + count; }
  constexpr bool contains(shard_id shard) const noexcept { return shard >= first && shard < end(); }
  constexpr shard_id of(std::uint64_t home) const noexcept { return first + shard_of(home, count); }
};

/// A microservice's index, and the number of microservices. The default stands for the whole system.
///
/// Shard 0 of a split system is the coordination shard, which has no aggregates. The others are divided equally. FROZEN.
struct microservice_position {
  shard_id index = 0, count = 1;
  friend bool operator==(const microservice_position&, const microservice_position&) = default;

  /// Its shards, of `all` in the system.
  constexpr shard_range shards(shard_id all) const noexcept {
    if (count == 1) return {0, all};
    const auto each = (all - 1) / count;
    return {1 + index * each, each};
  }
  /// The position of a shard among those of its own microservice, which decides the numbers that it allocates.
  constexpr shard_position within(shard_position in) const noexcept {
    if (count == 1) return in;
    const auto each = shards(in.shards).count;
    return {(in.shard + each - 1) % each, each};
  }
  /// The shard of this microservice that has the same numbers as another one.
  constexpr shard_id beside(shard_position other) const noexcept { return shards(other.shards).first + within(other).shard; }
};

/// The shard's next aggregate number after `last`, which is 0 at first. With one shard, the numbers are 1, 2, 3 …
constexpr std::uint64_t next_number(std::uint64_t last, shard_position in) noexcept {
  const auto next = last + 1, beyond = next % in.shards;
  return next + (in.shard + in.shards - beyond) % in.shards;
}

/// Hashes a placement value (FNV-1a). FROZEN: it determines where data is stored.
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
