// Durable messages on their way from one shard to another. Format: docs/internals/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "actors/network/requests/message_kind.hpp"
#include "core/encoding/wire.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Confirms that the receiving shard has recorded the batch and all earlier ones.
struct batch_receipt {
  /// The next sequence in the receiving shard's journal. The sending shard removes the messages from its outbox in a record with a later
  /// sequence. If a restore cuts all journals at one sequence, each message is therefore still in at least one of the two shards.
  std::uint64_t next_sequence = 0;

  std::string encode() const {
    wire::writer out;
    out.varint(next_sequence);
    return out.str();
  }
  /// Throws decode_error.
  static batch_receipt decode(std::string_view bytes) { return {wire::reader(bytes).varint()}; }
};

/// Durable messages for the aggregates of one context, in the order in which they were recorded. A batch that arrives twice takes effect
/// once.
struct message_batch {
  static constexpr auto kind = message_kind::deliver_messages;
  using response = batch_receipt;

  stored_id context{};
  std::string messages{};  ///< the results of encode_message() for all messages, concatenated

  std::string encode() const {
    wire::writer out;
    out.varint(to_number(context));
    out.bytes(messages);
    return out.str();
  }
  /// Throws decode_error.
  static message_batch decode(std::string_view bytes) {
    wire::reader in(bytes);
    return {static_cast<stored_id>(in.varint()), std::string(in.bytes())};
  }
};

}  // namespace crema::actors
