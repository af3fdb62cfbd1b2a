#pragma once

#include <cstdint>

#include <crema/external/http_message.hpp>
#include <crema/placement.hpp>

namespace crema::sim {

/// A request to an external service, as it left a node.
struct sent_request {
  std::uint16_t service = 0;  ///< the index of the service's context
  http_request request;
  shard_id shard = 0;
  std::uint64_t durable_before = 0;  ///< when the request was sent, all records before this sequence were durable
};

}  // namespace crema::sim
