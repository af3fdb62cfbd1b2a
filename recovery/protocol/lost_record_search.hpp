// Builds a shard's response to the inquiry of a recovering partner shard. It searches one piece of the journal for the messages, commit
// decisions and records that are affected by the partner's loss. The shard_recovery actor calls it. It only reads a snapshot.
#pragma once

#include <chrono>
#include <cstddef>

#include <crema/declaration.hpp>
#include "recovery/protocol/recovery_message.hpp"
#include "storage/store.hpp"

namespace crema::recovery {

/// A notification (a message to a person) whose delivery record was lost is sent again only if it is younger than this. An older one has
/// probably been received, or is out of date.
inline constexpr std::chrono::minutes repeated_notification_age_max{10};
/// How many journal records are searched for one response to a recovering shard. This limits the size of the response, and the time for
/// which the actor is busy.
inline constexpr std::size_t records_per_recovery_piece = 2000;

/// The inputs of one search. The referenced objects must outlive this struct.
struct lost_record_search {
  const system_declaration& system;
  const type_catalog& types;
  shard_position here;
  shard_id recovering = 0;
  const recovery_inquiry& inquiry;
  timestamp now;

  /// Searches the next part of the journal, from `inquiry.position` on, and returns the response. Throws storage_error or decode_error.
  recovery_piece next_piece(const storage::snapshot& data) const;
};

/// Reads a message from the journal record that sent it. Throws storage_error or decode_error.
storage::stored_message read_sent_message(const storage::snapshot& data, const storage::outbox_ref& ref, const type_catalog& types);

}  // namespace crema::recovery
