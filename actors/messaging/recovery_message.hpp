// What the shard_recovery actors of two shards tell each other. It travels in a message_batch, and gets no receipt. Any of it may be
// lost, late or repeated. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "storage/layout/lineage.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct recovery_message {
  enum class kind : std::uint8_t {
    greeting = 1,  ///< asks for a reply
    reply = 2,     ///< with `known` and `next`, which is the end of the sender's journal
    inquiry = 3,   ///< of a recovering shard, with `fork` and `position`
    piece = 4,     ///< answers it, with `position` and all from `next` on
  };

  kind is = kind::greeting;
  storage::lineage known{};                                             ///< what the sender knows of the receiver
  std::uint64_t fork = 0;                                               ///< the receiver depends on lost records from this sequence on
  std::uint64_t position = 0;                                           ///< in the journal of the shard that is asked
  std::uint64_t next = 0;                                               ///< where the following piece begins; 0: there is none
  std::vector<std::pair<storage::chain_id, std::uint64_t>> verdicts{};  ///< committed chains, with the sequences of their roots
  std::map<stored_id, std::string> messages{};                          ///< delivered after the fork, by context: encode_message() of each
  std::vector<std::pair<std::string, std::string>> open_items{};        ///< see storage::open_item_entries()

  std::string encode() const;
  /// Throws decode_error.
  static recovery_message decode(std::string_view bytes);
};

}  // namespace crema::actors
