// Messages on their way from one shard to another.
#pragma once

#include <cstdint>
#include <string>

#include "storage/journal/record.hpp"

namespace crema::actors {

/// For the aggregates of one context, in the order in which they were recorded. What is in one is durable.
struct message_batch {
  shard_id from = 0, to = 0;
  stored_id context{};
  storage::message_id last;  ///< the name of the last one
  std::string messages;      ///< encode_message() of each
};

/// That shard has recorded them, and all before them. A message is in effect once, however often its batch is sent.
struct batch_receipt {
  shard_id from = 0, to = 0;  ///< as of the batch
  stored_id context{};
  storage::message_id last;
  std::uint64_t next_sequence = 0;  ///< there: they are before it. The sender notes them as sent behind it, so no cut lacks them
};

}  // namespace crema::actors
