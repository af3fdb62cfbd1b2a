#pragma once

#include <cstdint>

#include "storage/layout/record.hpp"

namespace crema::kernel {

/// Says that a reply may still change, and where to send prepare_step for it.
struct tentative_reply {
  std::uint64_t token = 0;  ///< 0 if the reply is final
  shard_id shard = 0;
  storage::address from = {};

  /// A token names either a tentative step, or a participant's decision that has used tentative replies. `unique` is a random number.
  static constexpr std::uint64_t token_of_step(std::uint64_t unique) noexcept { return (unique | 3U) - 1; }
  static constexpr std::uint64_t token_of_decision(std::uint64_t unique) noexcept { return unique | 1U; }
  bool is_of_decision() const noexcept { return (token & 1U) != 0; }
};

}  // namespace crema::kernel
