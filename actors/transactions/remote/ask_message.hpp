// What the ask client of one shard and the ask server of another one tell each other (docs/adr/0001). It travels in a message_batch, and
// gets no receipt. Any of it may be lost, late or repeated. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/transactions/locks/deadlocks.hpp"
#include "actors/transactions/remote/remote_work.hpp"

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
    inquiry = 6,      ///< `chain` has not ended here. `number`: 1 if it has waited for a lock. The body has its decision_waits
    commit = 7,       ///< of `chain`. `number`: the sequence of its root's record
    committed = 8,    ///< the server has durably recorded the steps of `chain`
    early_reply = 9,  ///< to a nested `ask`, before the intents are durable. It is no vote: the reply follows
    undecided = 10,   ///< to an inquiry: the coordinator still knows `chain`
    search = 11,      ///< the body has a deadlock_probe, which has reached `chain`
    victim = 12,      ///< to the coordinator of `chain`, which is the youngest transaction of a deadlock
  };
  struct item {
    kind is = kind::probe;
    storage::chain_id chain{};
    std::uint64_t number = 0;
    ask_id ask{};
    /// The incarnation of the server: the one that has sent this, or the only one that may carry out this ask.
    std::uint64_t server = 0;
    std::string body{};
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

/// The body of a reply.
std::string encode_reply(const ask_reply& reply, const remote_work& work, const type_catalog& types);
/// Throws decode_error.
ask_reply decode_reply(std::string_view body, const type_catalog& types, remote_work& work);

/// The body of an inquiry.
std::string encode_waits(const decision_waits& waits, const type_catalog& types);
/// Throws decode_error.
decision_waits decode_waits(std::string_view body, const type_catalog& types);

/// The body of a search.
std::string encode_probe(const deadlock_probe& probe);
/// Throws decode_error.
deadlock_probe decode_probe(std::string_view body);

}  // namespace crema::actors
