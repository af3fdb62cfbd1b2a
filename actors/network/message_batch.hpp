// Messages on their way from one shard to another.
#pragma once

#include <cstdint>
#include <string>

#include "storage/layout/record.hpp"

namespace crema::actors {

/// Durable messages for the aggregates of one context, in recording order.
struct message_batch {
  shard_id from = 0, to = 0;
  stored_id context{};
  storage::message_id last;  ///< the id of the last message
  std::string messages;      ///< encode_message() of each
  std::string stamp{};       ///< see partner_shards
};

/// Confirms that the receiving shard has recorded the batch and all earlier ones. Resending a batch has no further effect.
struct batch_receipt {
  shard_id from = 0, to = 0;  ///< copied from the batch
  stored_id context{};
  storage::message_id last;
  std::uint64_t next_sequence = 0;  ///< in the receiving shard; the sender consumes the messages after it, so no cut loses them
  std::string stamp{};              ///< see partner_shards
};

}  // namespace crema::actors
