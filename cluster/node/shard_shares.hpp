// Divides a node's memory, disk space and background work among its shards.
#pragma once

#include <cstdint>

#include "actors/settings.hpp"
#include "storage/settings.hpp"

namespace crema::cluster {

/// Divides a node-wide size into `parts`, with a lower bound.
std::uint64_t share_of(std::uint64_t whole, std::uint64_t parts, std::uint64_t least = 4U << 20U) noexcept;

/// The options for one shard on a node that has so many `replicas`, and leads so many. Together, they have the memory and the disk
/// space of one store.
storage::node_store_options share_of_shard(storage::node_store_options store, std::uint64_t replicas, std::uint64_t led);
actors::runtime_settings share_of_shard(actors::runtime_settings runtime, std::uint64_t led);
}  // namespace crema::cluster
