// Who waits for which shard, as the request layer knows it. A background job names its duty as the purpose of its requests. That is all
// that it does to have the shard named in health, and to become overdue.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>

#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

/// A shard counts as silent once it has left a request unanswered for so long.
inline constexpr std::chrono::milliseconds shard_silent_after{1000};

/// The shards that have left a request with this purpose unanswered for at least `wait_min`, with the longest wait for each.
inline std::map<shard_id, std::chrono::milliseconds> silent_shards(const request_endpoint& network, std::string_view purpose,
                                                                   std::chrono::milliseconds wait_min = shard_silent_after) {
  std::map<shard_id, std::chrono::milliseconds> found;
  for (const auto& wait : network.waits())
    if (const std::chrono::milliseconds waited(wait.waited_ms); wait.purpose == purpose && waited >= wait_min)
      found[wait.shard] = std::max(found[wait.shard], waited);
  return found;
}

}  // namespace crema::actors
