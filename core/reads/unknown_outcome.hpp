// The rejection of a read that has met an intent whose outcome is unknown. HTTP, the C++ client and the simulation all use it.
#pragma once

#include <algorithm>

#include "core/declaration/microservices.hpp"
#include "core/ports/system_facade.hpp"

namespace crema {

/// `silent` is the result of query_port::await_committed_steps(): the shards that have not answered in time. It must not be empty.
inline rejection unknown_transaction_outcome(const system_facade& facade, shard_mask silent) {
  const auto shards = static_cast<shard_id>(std::max<std::size_t>(1, facade.shards().size()));
  return rejection::overloaded(describe_unavailable(facade.system(), silent, shards) +
                               " A transaction may have changed the requested data, and its outcome is not known yet. Try again later.");
}

}  // namespace crema
