// What the reference copiers of two shards exchange, as a question and as its answer. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "storage/tables/reference_delta.hpp"

namespace crema::actors {

struct reference_message {
  static constexpr auto kind = message_kind::exchange_references;
  using response = reference_message;

  std::vector<storage::reference_version> versions = {};      ///< by owner: what is durable in the sender's shard
  std::map<shard_id, storage::reference_delta> changes = {};  ///< by owner: up to those versions, if the receiver lacks them
  std::set<shard_id> diverged = {};                           ///< owners of whose parts the sender needs all rows

  std::string encode() const;
  /// Throws decode_error.
  static reference_message decode(std::string_view bytes);
};

}  // namespace crema::actors
