// What the ask client of one shard and the ask server of another one tell each other (docs/adr/0137). It travels in a message_batch, and
// gets no receipt. Any of it may be lost, late or repeated. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/runtime/message_dispatcher.hpp"

namespace crema::actors {

struct ask_message {
  /// They mark the batch. No context has these ids.
  static constexpr stored_id to_server{stored_id_count + 2}, to_client{stored_id_count + 3};

  enum class kind : std::uint8_t {
    ask = 1,      ///< `number`: the milliseconds that are left
    undo = 2,     ///< `number`: the sequence of the hold
    probe = 3,    ///< the server sends it back
    reply = 4,    ///< `number`: the sequence of the hold, or 0
    retry = 5,    ///< this attempt will get no reply. `number`: the epoch of the server's mark
    inquiry = 6,  ///< the hold with the sequence `number` still waits
  };
  struct item {
    kind is = kind::probe;
    storage::ask_id ask{};
    std::uint64_t number = 0;
    std::string body{};  ///< of an ask or a reply
  };

  std::uint64_t next_sequence = 0;  ///< in the sender's journal; the receiver's next records come after it
  std::vector<item> items{};

  std::string encode() const;
  /// Throws decode_error.
  static ask_message decode(std::string_view bytes);
};

/// The body of an ask.
std::string encode_ask(const delivery& d, const type_catalog& types);
/// Sets what encode_ask() has written in `into`, which is an ask. Throws decode_error.
void decode_ask(std::string_view body, const type_catalog& types, delivery& into);

/// The body of a reply. `step`: the partner's hold, or null.
std::string encode_reply(const ask_reply& reply, const storage::hold* step, const type_catalog& types);
/// `messages` gets those that the step leaves to its asker. Throws decode_error.
ask_reply decode_reply(std::string_view body, const type_catalog& types, std::vector<storage::stored_message>& messages);

}  // namespace crema::actors
