// Finds the shards that a background job is waiting for, from the open requests of the request layer. A job only has to give its name as
// the purpose of its requests. Health reports then name a shard that does not respond, and the job becomes overdue.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>

#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

/// A shard counts as unresponsive once it has left a request unanswered for this long.
inline constexpr std::chrono::milliseconds shard_unresponsive_after{1000};

/// The shards that have left a request with this purpose unanswered for at least `wait_min`, with the longest wait for each.
inline std::map<shard_id, std::chrono::milliseconds> unresponsive_shards(const request_endpoint& network, std::string_view purpose,
                                                                         std::chrono::milliseconds wait_min = shard_unresponsive_after) {
  std::map<shard_id, std::chrono::milliseconds> found;
  for (const auto& wait : network.waits())
    if (const std::chrono::milliseconds waited(wait.waited_ms); wait.purpose == purpose && waited >= wait_min)
      found[wait.shard] = std::max(found[wait.shard], waited);
  return found;
}

}  // namespace crema::actors
