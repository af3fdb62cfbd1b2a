// The marks that a restore leaves, in the table `meta` of each shard. Format: docs/formats/tables.md.
//
// A restore only notes that it happened. The first node that serves the data knows the settings: it pauses the services in use, and notes
// which schedules have to fire (docs/adr/0089).
#pragma once

#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

struct restore_mark {
  timestamp at;       ///< the same in all shards; 0: when the data are first served
  timestamp reaches;  ///< the time of the last record that was kept
};

/// Records that changes after the last record are lost. The caller commits.
void record_restore(transaction& tx, const restore_mark& mark);
/// For restored data that never reach a real service: no call is paused. The caller commits.
void erase_restore_mark(transaction& tx);
/// Of the last restore; nothing: there was none.
std::optional<restore_mark> read_restore_mark(const snapshot& s);

/// At each start, before any actor runs; it commits only if something is new. Turns a new restore mark into pauses and due schedules, and
/// lets new schedules begin `now`. Throws storage_error.
void begin_serving(store& s, const system_declaration& system, const system_settings& settings, timestamp now);

std::string paused_key(const context_declaration& service);            ///< present while its calls are paused
std::string due_after_restore_key(const schedule_declaration& which);  ///< present until it has fired

}  // namespace crema::storage
