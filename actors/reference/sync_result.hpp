#pragma once

#include <vector>

#include <crema/declaration.hpp>

namespace crema::actors {

/// The result of reference_data::sync().
struct sync_result {
  std::vector<shard_id> missing = {};  ///< the shards that have not responded in time
};

}  // namespace crema::actors
