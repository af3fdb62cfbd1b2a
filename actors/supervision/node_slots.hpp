#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

namespace crema::actors {

/// For each context, the number of bulkhead slots that are in use, summed over all shards that this node leads.
using node_slots = std::vector<std::atomic<std::uint32_t>>;

}  // namespace crema::actors
