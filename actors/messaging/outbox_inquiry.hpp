// Asks another shard what it has stored for a context of this one. It travels in a message_batch, and gets no receipt. Format:
// docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/encoding/wire.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct outbox_inquiry {
  /// Marks the batch. No context has this id.
  static constexpr stored_id context{stored_id_count + 6};

  bool is_answer = false;
  std::uint64_t session = 0, round = 0;  ///< of the shard that asks
  stored_id receiver{};
  storage::message_id last{};  ///< in an answer: the last message in the outbox; 0: there is none

  std::string encode() const {
    wire::writer out;
    out.byte(is_answer);
    out.fixed64(session);
    for (const auto n : {round, std::uint64_t{to_number(receiver)}, last.sequence, std::uint64_t{last.index}}) out.varint(n);
    return out.str();
  }
  /// Throws decode_error.
  static outbox_inquiry decode(std::string_view bytes) {
    wire::reader in(bytes);
    return {in.byte() != 0,
            in.fixed64(),
            in.varint(),
            static_cast<stored_id>(in.varint()),
            {in.varint(), static_cast<std::uint32_t>(in.varint())}};
  }
};

}  // namespace crema::actors
