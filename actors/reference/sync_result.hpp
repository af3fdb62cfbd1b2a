#pragma once

#include <cstdint>
#include <vector>

#include <crema/declaration.hpp>

namespace crema::actors {

enum class sync_goal : std::uint8_t {
  catch_up,    ///< this leader has finished its first exchange with the other shards
  all_shards,  ///< each shard has responded to an exchange that began after the request, and has stored this shard's rows
};

/// The result of reference_data::sync().
struct sync_result {
  sync_goal goal = sync_goal::catch_up;
  std::vector<shard_id> missing = {};  ///< the shards that have not responded in time
};

}  // namespace crema::actors
