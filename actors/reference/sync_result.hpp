#pragma once

#include <cstdint>
#include <vector>

#include <crema/declaration.hpp>

namespace crema::actors {

enum class sync_goal : std::uint8_t {
  catch_up,    ///< this leader has finished its first exchange with the other shards
  all_shards,  ///< each shard has answered a question that was sent after the request, and has stored this shard's rows
};

/// The end of reference_data::sync().
struct sync_result {
  sync_goal goal = sync_goal::catch_up;
  std::vector<shard_id> missing = {};  ///< have not answered in time
};

}  // namespace crema::actors
