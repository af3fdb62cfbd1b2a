// The message that the reference copiers of two shards exchange, both as the request and as its response. The format is described in
// docs/internals/formats/peer-protocol.md, and is FROZEN.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "kernel/copy_locks.hpp"
#include "storage/tables/reference_piece.hpp"

namespace crema::actors {

struct reference_message {
  static constexpr auto kind = message_kind::exchange_references;
  using response = reference_message;

  /// By owning shard: the version of that shard's rows that is durable at the sender.
  std::vector<storage::reference_version> versions = {};
  /// By owning shard: the next piece of the changes up to `versions` that the receiver lacks.
  std::map<shard_id, storage::reference_piece> changes = {};
  /// The shards whose rows the sender needs in full, because its copy has diverged.
  std::set<shard_id> diverged = {};
  /// By owning shard: where the receiver's next piece must begin, if the sender has some pieces from the receiver, but not the last piece.
  std::map<shard_id, storage::reference_position> wanted = {};
  /// The number of the latest version of the receiver's rows whose changes the sender's rules can look up.
  std::uint64_t valid_up_to = 0;
  /// Only in a response: the changes of the sender's rows that had not ended before `versions` was read.
  std::vector<kernel::change_in_flight> in_flight = {};

  std::string encode() const;
  /// Throws decode_error.
  static reference_message decode(std::string_view bytes);
};

}  // namespace crema::actors
