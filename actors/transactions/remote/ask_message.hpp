// The encoding of the messages between shards (kernel/messages.hpp). The format is FROZEN, and is described in
// docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/network/requests/message_kind.hpp"
#include "kernel/deadlocks.hpp"
#include "kernel/messages.hpp"
#include "kernel/remote_work.hpp"

namespace crema::actors {

using kernel::deadlock_probe;
using kernel::decision_waits;
using kernel::remote_work;

/// The messages of many transactions to one shard.
struct ask_message {
  using item = kernel::message;
  using kind = item::kind;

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
  kernel::transaction_age age;
  storage::address coordinator;
};

/// Encodes the body of an item of the kind `ask`.
std::string encode_ask(const delivery& d, const type_catalog& types);
/// Decodes the result of encode_ask(). Returns the information about the transaction, and stores everything else in `into`, which must be
/// an ask. Throws decode_error.
transaction_head decode_ask(std::string_view body, const type_catalog& types, delivery& into);

/// Encodes the body of an item of the kind `reply` or `early_reply`.
std::string encode_reply(const ask_reply& reply, const remote_work& work, const type_catalog& types);
/// The caller must complete a tentative reply with its shard and its context. Throws decode_error.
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
