// The messages between the shard_recovery actors of two shards. The format is FROZEN: docs/internals/formats/peer-protocol.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "storage/layout/record.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/lost_records.hpp"
#include "storage/tables/open_items.hpp"

namespace crema::recovery {

struct greeting_reply {
  storage::epoch_history known{};               ///< what the responder knows about the shard that sent the greeting
  std::uint64_t next_sequence = 0;              ///< the end of the responder's journal
  std::vector<storage::sequence_range> lost{};  ///< the records that the responder has lost itself

  std::string encode() const;
  /// Throws decode_error.
  static greeting_reply decode(std::string_view bytes);
};

/// A request without content. Like every message between shards, the request and its reply have a header (partner_shards.hpp). From that
/// header, the receiver learns how much of its own journal the sender knows of.
struct shard_greeting {
  static constexpr auto kind = actors::message_kind::greet;
  using response = greeting_reply;

  static std::string encode() { return {}; }
  static shard_greeting decode(std::string_view /*bytes*/) { return {}; }
};

/// The outcome of a transaction that spans shards.
struct recovered_commit_decision {
  storage::transaction_id transaction;
  /// The sequence of the coordinator's record, which committed the transaction. It is 0 if a step of the transaction is lost. The
  /// transaction's intents (the participants' provisional changes) must then be dropped.
  std::uint64_t coordinator = 0;
  std::vector<storage::participant> participants{};
};

/// A message that another shard had delivered to the recovering shard, but whose arrival was stored in a record that is now lost.
struct lost_message {
  stored_id context{};         ///< the context of the message's receiver
  std::uint64_t sequence = 0;  ///< the sequence of the record that sent the message
  std::string encoded{};       ///< the message, as encode_message() writes it
};

/// Another shard's response to a recovering shard. The other shard searches its own journal piece by piece. Each response reports what one
/// piece shows about the records that the recovering shard has lost.
struct recovery_piece {
  std::uint64_t position = 0;   ///< the sequence at which the next piece begins
  std::string entries_after{};  ///< the key of the last open-item entry (a stored inconsistency) that was read
  bool has_more = false;        ///< whether more journal records or stored entries follow
  /// The outcomes of the inquiry's `pending` transactions, and of committed transactions whose coordinator records are lost.
  std::vector<recovered_commit_decision> commit_decisions{};
  std::vector<lost_message> messages{};            ///< the messages to deliver again, ordered by sequence
  std::vector<storage::meta_entry> new_entries{};  ///< the open-item entries that this loss causes
  /// Stored inconsistencies (open-item entries) from earlier losses, which block aggregates of the recovering shard.
  std::vector<storage::meta_entry> stored_entries{};

  std::string encode() const;
  /// Throws decode_error.
  static recovery_piece decode(std::string_view bytes);
};

/// A recovering shard's request for the next piece of a partner's journal.
struct recovery_inquiry {
  static constexpr auto kind = actors::message_kind::read_lost_records;
  using response = recovery_piece;

  bool is_first = true;
  /// The sequence from which the recovering shard has lost records that this partner knew of. It may differ from partner to partner.
  std::uint64_t fork = 0;
  std::uint64_t position = 0;   ///< where the piece begins in the partner's journal
  std::string entries_after{};  ///< the piece has the partner's stored entries after this key
  /// The transactions that have their coordinator in the partner, and intents in the recovering shard.
  std::set<storage::transaction_id> pending{};
  /// The records that other shards have lost, by shard.
  std::map<shard_id, std::vector<storage::sequence_range>> lost_elsewhere{};

  // The partner applies the following members before it reads its journal.
  std::vector<storage::meta_entry> entries{};  ///< stored inconsistencies (open-item entries) that may block the receiver's aggregates
  /// The decisions of committed transactions whose coordinator records are lost.
  std::vector<recovered_commit_decision> commit_decisions{};

  std::string encode() const;
  /// Throws decode_error.
  static recovery_inquiry decode(std::string_view bytes);
};

}  // namespace crema::recovery
