// The declaration that a shard's data were last written under (table `schemas`), and whether another one is compatible with them. The rules
// are in core/declaration/schema.hpp. Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <string>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// Equal for two declarations that store the same, derive the same views and finders, and send the same messages. Never 0.
std::uint64_t declaration_digest(const system_declaration& system);
/// Of the declaration that was noted last. 0: none was.
std::uint64_t stored_digest(const snapshot& s);
/// As schema_of() made it. Empty: none was noted.
std::string stored_schema(const snapshot& s);

/// Throws storage_error (format) if the system would misread the data, or could not deliver a message that waits in them. Its text has
/// every line to add. Reads the outbox and the timers only if the declaration has changed.
void check_schema(const snapshot& s, const system_declaration& system);
/// The same for a restore, which can also move aggregates whose placement has changed.
void check_schema_to_restore(const snapshot& s, const system_declaration& system);
/// Whether the data are in several shards, and a context has gained or lost its placement.
bool has_placement_changed(const snapshot& s, const system_declaration& system);
/// Checks, and notes the declaration. Must be committed before anything is written under it.
void record_schema(transaction& tx, const system_declaration& system);

}  // namespace crema::storage
