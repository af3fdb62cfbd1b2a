// The marks that a restore leaves in the table `meta` of each shard. Format: docs/internals/formats/tables.md.
//
// A restore does not know the node's settings, so it only records that it happened. The first node that serves the data then pauses the
// calls to the external services in use, and records which schedules must fire (ADR 89).
#pragma once

#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

struct restore_mark {
  /// The time of the restore, which is the same in all shards. If it is 0, the time of the first start is used.
  timestamp at;
  timestamp reaches;  ///< the time of the last record that was kept
};

/// Stores the mark which says that these data were restored, so that any changes after their last record are lost. The caller commits.
void record_restore(write_transaction& tx, const restore_mark& mark);
/// Erases the note that the data were restored, so that calls to external services are not paused. Use this only for restored data that
/// will never call a real service. The caller commits.
void erase_restore_mark(write_transaction& tx);
/// Returns the mark of the last restore, or nullopt if the data were never restored.
std::optional<restore_mark> read_restore_mark(const snapshot& s);

/// Call this at each start, before any actor runs. It turns a new restore mark into paused services and due schedules, and makes new
/// schedules begin at `now`. It commits only if there is something to change. Throws storage_error.
void begin_serving(store& s, const system_declaration& system, const system_settings& settings, timestamp now);

/// This key of `meta` is present while the service's calls are paused.
std::string paused_key(const context_declaration& service);
/// This key of `meta` is present until the schedule has fired after a restore.
std::string due_after_restore_key(const schedule_declaration& which);

}  // namespace crema::storage
