// The kinds of message in the request layer.
//
// Each kind has exactly one C++ type, which declares these members:
//
//   struct watermark_request {
//     static constexpr auto kind = message_kind::watermark;
//     static constexpr auto repeats = repetition::idempotent;  // optional: this is the default
//     using response = watermark_promise;                      // void: there is none. It needs encode() and decode(), too
//     std::string encode() const;
//     static watermark_request decode(std::string_view bytes);  // throws decode_error
//   };
//
// A request type may also declare `response decode_response(std::string_view) const`, if decoding the response needs more than the bytes.
// It may declare `bool is_abandoned() const`, if its caller can stop waiting while the shard has no leader.
#pragma once

#include <cstddef>
#include <cstdint>

namespace crema::actors {

/// The values are FROZEN, because they are sent between nodes: see docs/internals/formats/peer-protocol.md.
enum class message_kind : std::uint8_t {
  // Sent by a node
  command,
  operator_read,
  operator_change,
  shard_query,
  read_index,
  watermark,
  fault,
  shutdown_notice,
  // Sent by the actors of a shard
  deliver_messages,
  asks,
  ask_replies,
  probe_ask_server,
  read_journal,
  journal_notice,
  announce_amounts,
  inquire_outbox,
  exchange_references,
  share_erasure,
  greet,
  read_lost_records,
  // Sent by a node
  hurry_view,
  import_lines,
  find_imported,
  count  ///< the number of kinds; not a kind itself
};
inline constexpr auto message_kind_count = static_cast<std::size_t>(message_kind::count);

/// What the request layer must do to make it safe to send a request again (ADR 82). The values are FROZEN.
enum class repetition : std::uint8_t {
  /// Repeating the request is harmless. Every copy reaches the handler, and the handler may also ignore a request.
  idempotent,
  /// The request only reads, but is expensive. Further copies are dropped until the handler has responded or declined.
  single_flight,
  /// The request changes state. The leader of one term handles the request once. A later leader gets the request again, and recognizes it
  /// by its idempotency key.
  keyed,
  /// The request changes state, and has no idempotency key. It is sent to another process only if it has certainly not been executed.
  at_most_once,
};

constexpr bool changes_state(repetition r) noexcept { return r == repetition::keyed || r == repetition::at_most_once; }

template <class Message>
constexpr repetition repetition_of() noexcept {
  if constexpr (requires { Message::repeats; })
    return Message::repeats;
  else
    return repetition::idempotent;
}

}  // namespace crema::actors
