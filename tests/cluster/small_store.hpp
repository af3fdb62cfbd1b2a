// A node's store with a small disk footprint, so that a test can open many.
#pragma once

#include "storage/node_store.hpp"

namespace crema::testing {

inline storage::node_store_options small_store() {
  storage::node_store_options o;
  o.state.map_bytes_max = 64ULL << 20U;
  o.state.map_reserve_bytes = 1ULL << 20U;
  o.state.reserve_bytes = 0;
  o.state.preallocate_bytes = 0;
  return o;
}

}  // namespace crema::testing
