// What the ask client of one shard and the ask server of another one tell each other (docs/adr/0001). Any of it may be lost, late
// or repeated. Format: docs/formats/peer-protocol.md. FROZEN.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/network/requests/message_kind.hpp"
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
  enum class kind : std::uint8_t {
    ask = 1,          ///< `number`: the milliseconds that are left
    abort = 2,        ///< of `chain`
    reply = 3,        ///< to `ask`
    retry = 4,        ///< this ask will get no reply, and its chain must run again. `number`: the epoch of the server's mark
    inquiry = 5,      ///< `chain` has not ended here. `number`: 1 if it has waited for a lock. The body has its decision_waits
    commit = 6,       ///< of `chain`. `number`: the sequence of its root's record. The body has its participants
    committed = 7,    ///< the server has durably recorded the steps of `chain`
    early_reply = 8,  ///< to a nested `ask`, before the intents are durable. It is no vote: the reply follows
    undecided = 9,    ///< to an inquiry: the coordinator still knows `chain`
    search = 10,      ///< the body has a deadlock_probe, which has reached `chain`
    victim = 11,      ///< to the coordinator of `chain`, which is the youngest transaction of a deadlock
  };
  struct item {
    kind is = kind::ask;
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

/// An ask_message in one direction. The items of many transactions share it, and their replies leave at different times, so it has no
/// response.
template <message_kind Kind>
struct directed_ask_message {
  static constexpr auto kind = Kind;
  using response = void;

  ask_message content;

  std::string encode() const { return content.encode(); }
  /// Throws decode_error.
  static directed_ask_message decode(std::string_view bytes) { return {ask_message::decode(bytes)}; }
};
using to_ask_server = directed_ask_message<message_kind::asks>;
using to_ask_client = directed_ask_message<message_kind::ask_replies>;

struct server_incarnation {
  std::uint64_t number = 0;

  std::string encode() const;
  /// Throws decode_error.
  static server_incarnation decode(std::string_view bytes);
};

/// Asks whether a shard's ask server is there, and which incarnation it is.
struct ask_server_probe {
  static constexpr auto kind = message_kind::probe_ask_server;
  using response = server_incarnation;

  static std::string encode() { return {}; }
  static ask_server_probe decode(std::string_view /*bytes*/) { return {}; }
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

/// The body of a commit.
std::string encode_participants(const std::vector<storage::participant>& all);
/// Throws decode_error.
std::vector<storage::participant> decode_participants(std::string_view body);

/// The body of an inquiry.
std::string encode_waits(const decision_waits& waits, const type_catalog& types);
/// Throws decode_error.
decision_waits decode_waits(std::string_view body, const type_catalog& types);

/// The body of a search.
std::string encode_probe(const deadlock_probe& probe);
/// Throws decode_error.
deadlock_probe decode_probe(std::string_view body);

}  // namespace crema::actors
