// The kinds of message in the request layer, and what a message type declares.
//
// Each kind has exactly one type:
//
//   struct watermark_request {
//     static constexpr auto kind = message_kind::watermark;
//     static constexpr auto repeats = repetition::idempotent;  // optional: this is the default
//     using response = watermark_promise;                      // void: there is none. It needs encode() and decode(), too
//     std::string encode() const;
//     static watermark_request decode(std::string_view bytes);  // throws decode_error
//   };
//
// A request may also have `response decode_response(std::string_view) const`, if decoding needs more than the bytes, and
// `bool is_abandoned() const`, if its caller can go away while it waits for a leader.
#pragma once

#include <cstddef>
#include <cstdint>

namespace crema::actors {

/// FROZEN: docs/formats/peer-protocol.md.
enum class message_kind : std::uint8_t {
  // From a node
  command,
  operator_read,
  operator_change,
  shard_query,
  read_index,
  watermark,
  fault,
  stop_notice,
  // From the actors of a shard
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
  count  ///< not a kind
};
inline constexpr auto message_kind_count = static_cast<std::size_t>(message_kind::count);

/// What the layer must do so that a request may be sent again (docs/adr/0082). FROZEN.
enum class repetition : std::uint8_t {
  /// Nothing. Every copy reaches the handler, which may also ignore a request.
  idempotent,
  /// The request only reads, but at a cost. Copies are dropped until the handler has responded or declined.
  single_flight,
  /// The request changes state. The leader of one term handles it once. A later leader gets it again, and recognizes it by a key.
  keyed,
  /// The request changes state, and has no key. It goes to another process only if it is proven not to be executed.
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
