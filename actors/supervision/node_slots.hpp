#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

namespace crema::actors {

/// By context: the bulkhead slots that are in use in all shards that a node leads.
using node_slots = std::vector<std::atomic<std::uint32_t>>;

}  // namespace crema::actors
