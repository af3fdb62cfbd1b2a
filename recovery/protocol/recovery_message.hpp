// What the shard_recovery actors of two shards tell each other. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "recovery/tables/lineage.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct greeting_reply {
  storage::lineage known{};         ///< what the responder knows of the shard that has greeted it
  std::uint64_t next_sequence = 0;  ///< the end of the responder's journal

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

/// What a part of a partner's journal says about the records that a shard has lost.
struct recovery_piece {
  std::uint64_t next = 0;                                               ///< where the following piece begins; 0: there is none
  std::vector<std::pair<storage::chain_id, std::uint64_t>> verdicts{};  ///< committed chains, with the sequences of their roots
  std::map<stored_id, std::string> messages{};                          ///< delivered after the fork, by context: encode_message() of each
  std::vector<std::pair<std::string, std::string>> open_items{};        ///< see storage::open_item_entries()

  std::string encode() const;
  /// Throws decode_error.
  static recovery_piece decode(std::string_view bytes);
};

/// From a recovering shard to a partner.
struct recovery_inquiry {
  static constexpr auto kind = message_kind::read_lost_records;
  using response = recovery_piece;

  std::uint64_t fork = 0;      ///< the partner depends on lost records from this sequence on
  std::uint64_t position = 0;  ///< where the piece begins in the partner's journal

  std::string encode() const;
  /// Throws decode_error.
  static recovery_inquiry decode(std::string_view bytes);
};

}  // namespace crema::actors
