#pragma once

#include <compare>
#include <cstdint>

#include <crema/placement.hpp>

namespace crema::kernel {

/// The moment when a command first began a transaction, or first had to wait. In a conflict, the older command goes first. A transaction
/// keeps its age when it runs again, so it cannot starve.
struct transaction_age {
  std::int64_t began_ms = 0;  ///< wall clock
  std::uint64_t number = 0;   ///< a counter that breaks ties; 0 if no age has been assigned yet
  shard_id shard = 0;
  friend auto operator<=>(const transaction_age&, const transaction_age&) = default;
};

constexpr std::uint64_t bit_of(shard_id shard) noexcept { return std::uint64_t{1} << shard; }

}  // namespace crema::kernel
