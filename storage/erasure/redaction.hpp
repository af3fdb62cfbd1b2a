#pragma once

#include <map>
#include <vector>

#include "storage/erasure/personal_data.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

/// One commit that removes a person from the records of a shard, and from all that is derived from them. So the data pass `verify` before
/// and after it. Nothing else may change the reached aggregates, the views or the timers between its snapshot and the commit.
struct redaction {
  /// A pending message, hold or timer that the commit changes.
  struct pending_entry {
    outbox_ref ref;
    bool is_timer = false, has_forgotten_recipient = false;
    bool is_renamed = false;  ///< its key or name changes, and with the key the partition that must handle it
  };

  commit_item changes;
  std::vector<pending_entry> pending;
  std::map<aggregate_number, address> forgotten;  ///< the aggregates of the person alone whose events change, with their new keys
  bool changes_chain_end = false;                 ///< see rewrite_records()
};

/// `data` covers all of `now`, and no build is unfinished. Throws storage_error or decode_error, and what `evolve` throws.
redaction plan_redaction(const snapshot& now, const system_declaration& system, const personal_data& data);

/// The named timers that wait for the person's aggregates, except in contexts that keep them.
std::vector<stored_message> timers_to_cancel(const snapshot& now, const system_declaration& system, const personal_data& data);

/// Whether the store has the notification with this id, "SYSTEM-HISTORY-SEQUENCE-INDEX", and its recipient was forgotten. The store must
/// outlive the function.
std::function<bool(std::string_view id)> forgotten_notifications(const store& s, const system_declaration& system);

}  // namespace crema::storage
