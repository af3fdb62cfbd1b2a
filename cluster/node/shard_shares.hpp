// Divides a node's memory, disk space and background work among its shards.
#pragma once

#include <cstdint>

#include "actors/settings.hpp"
#include "storage/settings.hpp"

namespace crema::cluster {

/// Returns one of `parts` equal shares of the node-wide size `whole`. The share is at least `least`, unless `whole` itself is smaller.
std::uint64_t share_of(std::uint64_t whole, std::uint64_t parts, std::uint64_t least = 4U << 20U) noexcept;

/// Returns the options for one shard on a node that has `replicas` replicas and leads `led` shards. All shards together then use about as
/// much memory and disk space as a single store with the given options.
storage::node_store_options share_of_shard(storage::node_store_options store, std::uint64_t replicas, std::uint64_t led);
actors::runtime_settings share_of_shard(actors::runtime_settings runtime, std::uint64_t led);
}  // namespace crema::cluster
