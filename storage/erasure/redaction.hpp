#pragma once

#include <map>
#include <vector>

#include "storage/erasure/personal_data.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

/// One commit that removes a person's data from a shard's records, and from everything that is derived from those records. So the shard is
/// consistent (passes `verify`) both before and after the commit. The commit is planned from a snapshot. Until it is written, nothing else
/// may change the views, the timers, or any aggregate that holds the person's values.
struct redaction {
  /// A pending message, intent or timer that the commit changes.
  struct pending_entry {
    outbox_ref ref;
    bool is_timer = false, has_forgotten_recipient = false;
    /// The entry's key or timer name changes. A new key also changes the partition that must handle the entry.
    bool is_renamed = false;
  };

  commit_item changes;
  std::vector<pending_entry> pending;
  /// The aggregates that belong only to the person and whose events change, with their new keys.
  std::map<aggregate_ref, address> forgotten;
  /// Whether rewriting the records changes the checksum of the journal's last record, as rewrite_records() reports it.
  bool changes_chain_end = false;
};

/// Plans the commit that removes a person's data from the shard. `data` must have scanned the whole snapshot `now`, and no view or index
/// may be in the middle of a build. Throws storage_error, decode_error, or any exception from `evolve`.
redaction plan_redaction(const snapshot& now, const system_declaration& system, const personal_data& data);

/// Returns the pending named timers of the person's aggregates, except in contexts that keep their timers after an erasure.
std::vector<stored_message> timers_to_cancel(const snapshot& now, const system_declaration& system, const personal_data& data);

/// Returns a function that checks whether a notification (a message to a person) was addressed to someone whose data have since been
/// erased. Its argument is the notification's id, "SYSTEM-TIMELINE-SEQUENCE-INDEX". It returns false for an unknown id. The store must
/// outlive the function.
std::function<bool(std::string_view id)> forgotten_notifications(const store& s, const system_declaration& system);

}  // namespace crema::storage
