// What the ask client of one shard and the ask server of another one tell each other (docs/adr/0001). It travels in a message_batch, and
// gets no receipt. Any of it may be lost, late or repeated. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "actors/runtime/message_dispatcher.hpp"

namespace crema::actors {

/// Names an ask that leaves its shard. The ids of one shard's asks increase, also from one leader to the next.
struct ask_id {
  std::uint64_t epoch = 0;  ///< the sequence of a record that the asker's leader has committed
  std::uint64_t number = 0;
  friend auto operator<=>(const ask_id&, const ask_id&) = default;
};

struct ask_message {
  /// They mark the batch. No context has these ids.
  static constexpr stored_id to_server{stored_id_count + 2}, to_client{stored_id_count + 3};

  enum class kind : std::uint8_t {
    ask = 1,          ///< `number`: the milliseconds that are left
    abort = 2,        ///< of `chain`
    probe = 3,        ///< the server sends it back
    reply = 4,        ///< to `ask`
    retry = 5,        ///< this ask will get no reply, and its chain must run again. `number`: the epoch of the server's mark
    inquiry = 6,      ///< `chain` has not ended here. `number`: its conflicts
    commit = 7,       ///< of `chain`. `number`: the sequence of its root's record
    committed = 8,    ///< the server has durably recorded the steps of `chain`
    early_reply = 9,  ///< to a nested `ask`, before the intents are durable. It is no vote: the reply follows
  };
  struct item {
    kind is = kind::probe;
    storage::chain_id chain{};
    std::uint64_t number = 0;
    ask_id ask{};
    /// The incarnation of the server: the one that has sent this, or the only one that may carry out this ask.
    std::uint64_t server = 0;
    std::string body{};  ///< of an ask or a reply
  };

  std::uint64_t next_sequence = 0;  ///< in the sender's journal; the receiver's next records come after it
  std::vector<item> items{};

  std::string encode() const;
  /// Throws decode_error.
  static ask_message decode(std::string_view bytes);
};

/// What an ask says about its chain.
struct chain_head {
  chain_age age;
  storage::address root;
};

/// The body of an ask.
std::string encode_ask(const delivery& d, const type_catalog& types);
/// Sets the rest of what encode_ask() has written in `into`, which is an ask. Throws decode_error.
chain_head decode_ask(std::string_view body, const type_catalog& types, delivery& into);

/// The body of a reply. `intents`: those of its chain that the server knows of.
std::string encode_reply(const ask_reply& reply, const std::set<storage::record_ref>& intents, const type_catalog& types);
/// Throws decode_error.
ask_reply decode_reply(std::string_view body, const type_catalog& types, std::vector<storage::record_ref>& intents);

}  // namespace crema::actors
