#pragma once

#include <cstdint>

#include <crema/external/http_message.hpp>
#include <crema/placement.hpp>

namespace crema::sim {

/// A request to an external service, as it left a node.
struct sent_request {
  std::uint16_t service = 0;  ///< its context
  http_request request;
  shard_id shard = 0;
  std::uint64_t durable_before = 0;  ///< the node's store had the records before this sequence
};

}  // namespace crema::sim
