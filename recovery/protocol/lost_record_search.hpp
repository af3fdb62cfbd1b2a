// How a shard answers the inquiry of a recovering partner: it searches a piece of its journal for all that the partner's loss concerns.
// Pure.
#pragma once

#include <chrono>
#include <cstddef>

#include <crema/declaration.hpp>
#include "recovery/protocol/recovery_message.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// A lost notification is not sent again after this time: its receiver has probably got it, and it is stale otherwise.
inline constexpr std::chrono::minutes repeated_notification_age_max{10};
/// Limits the size of a message, and the time for which the actor is busy.
inline constexpr std::size_t records_per_recovery_piece = 2000;

/// All references outlive it.
struct lost_record_search {
  const system_declaration& system;
  const type_catalog& types;
  shard_position here;
  shard_id recovering = 0;
  const recovery_inquiry& inquiry;
  timestamp now;

  /// Throws storage_error, decode_error.
  recovery_piece next_piece(const storage::snapshot& data) const;
};

/// Reads a message from the record that has sent it. Throws storage_error, decode_error.
storage::stored_message read_sent_message(const storage::snapshot& data, const storage::outbox_ref& ref, const type_catalog& types);

}  // namespace crema::actors
