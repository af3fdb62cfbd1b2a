// The request with which a shard asks another shard for the last message that the other shard has in its outbox for one context of this
// shard (see timer_gate.hpp). The format is described in docs/internals/formats/peer-protocol.md, and is FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "actors/network/requests/message_kind.hpp"
#include "core/encoding/wire.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct outbox_end {
  storage::message_id last{};  ///< the id of the last message in the outbox; 0 if the outbox has none

  std::string encode() const {
    wire::writer out;
    out.varint(last.sequence);
    out.varint(last.index);
    return out.str();
  }
  /// Throws decode_error.
  static outbox_end decode(std::string_view bytes) {
    wire::reader in(bytes);
    return {{in.varint(), static_cast<std::uint32_t>(in.varint())}};
  }
};

struct outbox_inquiry {
  static constexpr auto kind = message_kind::inquire_outbox;
  using response = outbox_end;

  stored_id receiver{};  ///< the context that receives the messages

  std::string encode() const {
    wire::writer out;
    out.varint(to_number(receiver));
    return out.str();
  }
  /// Throws decode_error.
  static outbox_inquiry decode(std::string_view bytes) { return {static_cast<stored_id>(wire::reader(bytes).varint())}; }
};

}  // namespace crema::actors
