// In which shard of a cluster an aggregate lives. What acts together lives together, so that a request's chain has one leader and one
// commit.
//
// Each aggregate has a home, a number, and lives in the shard `home mod shards`. Of one with a number of its own that is the number, which
// is allocated so that it says where the aggregate was placed. Where a new one is placed, and one that is found by a key, its context
// declares.
#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>

namespace crema {

using shard_id = std::uint32_t;

/// One of several, or the only one.
struct shard_place {
  shard_id shard = 0, shards = 1;
};

constexpr shard_id shard_of(std::uint64_t home, shard_id shards) noexcept { return static_cast<shard_id>(home % shards); }

/// The number behind `last` that belongs to a shard; 0: there was none yet. 1, 2, 3 … where there is one shard.
constexpr std::uint64_t next_number(std::uint64_t last, shard_place in) noexcept {
  const auto next = last + 1, beyond = next % in.shards;
  return next + (in.shard + in.shards - beyond) % in.shards;
}

/// Of a value that places: equal ones have one home. FROZEN: data lie where it says (FNV-1a).
constexpr std::uint64_t home_of(std::string_view text) noexcept {
  std::uint64_t hash = 14695981039346656037ULL;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  return hash ^ (hash >> 32U);
}
constexpr std::uint64_t home_of(std::integral auto number) noexcept {
  char text[8] = {};
  for (std::size_t i = 0; i < sizeof text; ++i) text[i] = static_cast<char>(static_cast<std::uint64_t>(number) >> (8 * i));
  return home_of(std::string_view(text, sizeof text));
}

}  // namespace crema
