#include "cluster/node/shard_shares.hpp"

#include <algorithm>

namespace crema::cluster {

std::uint64_t share_of(std::uint64_t whole, std::uint64_t parts, std::uint64_t least) noexcept {
  return std::max(whole / parts, std::min(whole, least));
}

storage::node_store_options share_of_shard(storage::node_store_options store, std::uint64_t replicas, std::uint64_t led) {
  for (auto* const bytes : {&store.log.flush_bytes, &store.state.preallocate_bytes}) *bytes = share_of(*bytes, replicas);
  store.log.memory_bytes_max = share_of(store.log.memory_bytes_max, replicas, 16U << 20U);
  constexpr std::uint64_t address_bytes = 64ULL << 40U;  // half of a process's address space
  store.state.map_bytes_max = std::min(store.state.map_bytes_max, share_of(address_bytes, replicas));
  store.filter_bytes = share_of(store.filter_bytes, led, 64U << 10U);
  return store;
}

actors::runtime_settings share_of_shard(actors::runtime_settings runtime, std::uint64_t led) {
  runtime.scrub_bytes_per_s = share_of(runtime.scrub_bytes_per_s, led, 1);
  runtime.cached_bytes_max = share_of(runtime.cached_bytes_max, led);
  return runtime;
}

}  // namespace crema::cluster
