// The message that the reference copiers of two shards exchange. It travels in a message_batch, and gets no receipt. Format:
// docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "storage/tables/reference_part.hpp"

namespace crema::actors {

struct reference_message {
  /// Marks the batch. No context has this id.
  static constexpr stored_id context{stored_id_count};

  bool is_answer = false;
  std::uint64_t session = 0, round = 0;                              ///< of the copier that asks
  std::vector<storage::reference_part::version_type> versions = {};  ///< by owner: what is durable in the sender's shard
  std::map<shard_id, std::string> rows = {};                         ///< by owner: of those versions, if the receiver lacks them

  std::string encode() const;
  /// Throws decode_error.
  static reference_message decode(std::string_view bytes, shard_id shards);
};

}  // namespace crema::actors
