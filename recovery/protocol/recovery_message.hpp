// What the shard_recovery actors of two shards tell each other. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "recovery/tables/lineage.hpp"
#include "recovery/tables/lost_records.hpp"
#include "recovery/tables/open_items.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct greeting_reply {
  storage::lineage known{};                     ///< what the responder knows of the shard that has greeted it
  std::uint64_t next_sequence = 0;              ///< the end of the responder's journal
  std::vector<storage::sequence_range> lost{};  ///< the records that the responder has lost itself

  std::string encode() const;
  /// Throws decode_error.
  static greeting_reply decode(std::string_view bytes);
};

/// It has no content: its stamp, and the stamp of its reply, show each shard what the other one knows of it.
struct shard_greeting {
  static constexpr auto kind = message_kind::greet;
  using response = greeting_reply;

  static std::string encode() { return {}; }
  static shard_greeting decode(std::string_view /*bytes*/) { return {}; }
};

/// How a transaction across shards has ended.
struct recovered_verdict {
  storage::chain_id chain;
  std::uint64_t root = 0;  ///< the sequence of its root's record; 0: a step is lost, so the pending steps must be dropped
  std::vector<storage::participant> participants{};
};

/// A message that a partner had delivered after the fork.
struct lost_message {
  stored_id context{};         ///< of its receiver
  std::uint64_t sequence = 0;  ///< of the record that has sent it
  std::string encoded{};       ///< by encode_message()
};

/// What a part of a partner's journal says about the records that a shard has lost.
struct recovery_piece {
  std::uint64_t position = 0;                         ///< where the following piece begins
  std::string entries_after{};                        ///< the last key that was read of the partner's stored entries
  bool has_more = false;                              ///< in either
  std::vector<recovered_verdict> verdicts{};          ///< of the inquiry's `pending` chains, and of committed chains whose roots are lost
  std::vector<lost_message> messages{};               ///< in the order of their sequences
  std::vector<storage::meta_entry> new_entries{};     ///< of open items
  std::vector<storage::meta_entry> stored_entries{};  ///< from earlier losses, which fence aggregates of the recovering shard

  std::string encode() const;
  /// Throws decode_error.
  static recovery_piece decode(std::string_view bytes);
};

/// From a recovering shard to a partner.
struct recovery_inquiry {
  static constexpr auto kind = message_kind::read_lost_records;
  using response = recovery_piece;

  bool is_first = true;
  std::uint64_t fork = 0;                 ///< the partner depends on lost records from this sequence on
  std::uint64_t position = 0;             ///< where the piece begins in the partner's journal
  std::string entries_after{};            ///< and among its stored entries
  std::set<storage::chain_id> pending{};  ///< these chains have their roots in the partner, and pending steps in the recovering shard
  std::map<shard_id, std::vector<storage::sequence_range>> lost_elsewhere{};  ///< what further shards have lost

  // The partner takes these before it reads its journal.
  std::vector<storage::meta_entry> entries{};  ///< of open items that may fence its aggregates
  std::vector<recovered_verdict> verdicts{};   ///< of committed chains whose roots are lost

  std::string encode() const;
  /// Throws decode_error.
  static recovery_inquiry decode(std::string_view bytes);
};

}  // namespace crema::actors
