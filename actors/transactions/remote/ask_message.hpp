// The messages between the ask client of one shard and the ask server of another shard (docs/adr/0001). Any message may be lost, delayed or
// duplicated. The format is FROZEN, and is described in docs/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/network/requests/message_kind.hpp"
#include "actors/transactions/locks/deadlocks.hpp"
#include "actors/transactions/remote/remote_work.hpp"

namespace crema::actors {

/// Identifies an ask to another shard. The ids of one shard's asks always increase, even when the shard's leader changes.
struct ask_id {
  std::uint64_t epoch = 0;  ///< the sequence of a record that the leader of the asking shard has committed
  std::uint64_t number = 0;
  friend auto operator<=>(const ask_id&, const ask_id&) = default;
};

struct ask_message {
  enum class kind : std::uint8_t {
    ask = 1,    ///< an ask; `number` is the time until its deadline, in milliseconds
    abort = 2,  ///< `transaction` has aborted
    reply = 3,  ///< the reply to `ask`, which is also the participant's vote to commit
    /// The ask will get no reply, and its transaction must run again. `number` is the highest ask_id::epoch that the server has accepted
    /// from the asking shard.
    retry = 4,
    /// Asks the coordinator's shard whether `transaction`, which is still open in the sending shard, has aborted. `number` is 1 if the
    /// transaction has waited for a lock. The body lists the cases in which one ask of `transaction` waits for another part of
    /// `transaction` itself (decision_waits), so that the coordinator's shard can detect a cycle among these waits.
    inquiry = 5,
    /// `transaction` has committed. `number` is the sequence of the coordinator's record, and the body lists the participants.
    commit = 6,
    committed = 7,  ///< the server has durably recorded the steps of `transaction`
    /// A reply that is sent before the participant's intents are durable, so that the asking shard can continue meanwhile. It is not a vote
    /// to commit; an ordinary `reply` follows as the vote. An early reply is never sent to the coordinator's shard.
    early_reply = 8,
    /// The answer to an inquiry: the coordinator's shard still knows `transaction`, so the participant must keep waiting.
    undecided = 9,
    /// A deadlock search has reached `transaction`. The body has the deadlock_probe.
    search = 10,
    /// Tells the coordinator to abort `transaction`, which is the youngest transaction in a deadlock.
    victim = 11,
  };
  struct item {
    kind is = kind::ask;
    storage::transaction_id transaction{};
    std::uint64_t number = 0;
    ask_id ask{};
    /// An incarnation of the ask server: a number that changes at each start of that server. In an item from the server, this is the
    /// server's current incarnation. In an ask, this is the incarnation to which the ask is addressed; no other incarnation may execute the
    /// ask.
    std::uint64_t server = 0;
    std::string body{};
  };

  /// The next sequence in the sending shard's journal. The receiving shard advances its own journal to this sequence, so that a record that
  /// the message causes is ordered after the sender's earlier records.
  std::uint64_t next_sequence = 0;
  std::vector<item> items{};

  std::string encode() const;
  /// Throws decode_error.
  static ask_message decode(std::string_view bytes);
};

/// An ask_message in one direction, as a message of the request layer. It has no response, because it carries the items of many
/// transactions, whose replies are sent at different times.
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

/// A request that checks whether a shard's ask server is running. The response is the server's incarnation, a number that changes at each
/// start of the server.
struct ask_server_probe {
  static constexpr auto kind = message_kind::probe_ask_server;
  using response = server_incarnation;

  static std::string encode() { return {}; }
  static ask_server_probe decode(std::string_view /*bytes*/) { return {}; }
};

/// The information about its transaction that an ask carries.
struct transaction_head {
  transaction_age age;
  storage::address coordinator;
};

/// Encodes the body of an item of the kind `ask`.
std::string encode_ask(const delivery& d, const type_catalog& types);
/// Decodes the result of encode_ask(). Returns the information about the transaction, and stores everything else in `into`, which must be
/// an ask. Throws decode_error.
transaction_head decode_ask(std::string_view body, const type_catalog& types, delivery& into);

/// Encodes the body of an item of the kind `reply` or `early_reply`.
std::string encode_reply(const ask_reply& reply, const remote_work& work, const type_catalog& types);
/// Throws decode_error.
ask_reply decode_reply(std::string_view body, const type_catalog& types, remote_work& work);

/// Encodes the body of an item of the kind `commit`.
std::string encode_participants(const std::vector<storage::participant>& all);
/// Throws decode_error.
std::vector<storage::participant> decode_participants(std::string_view body);

/// Encodes the body of an item of the kind `inquiry`.
std::string encode_waits(const decision_waits& waits, const type_catalog& types);
/// Throws decode_error.
decision_waits decode_waits(std::string_view body, const type_catalog& types);

/// Encodes the body of an item of the kind `search`.
std::string encode_probe(const deadlock_probe& probe);
/// Throws decode_error.
deadlock_probe decode_probe(std::string_view body);

}  // namespace crema::actors
