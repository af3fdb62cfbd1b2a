// Stores the declaration under which a shard's data were last written (in the table `schemas`), and checks whether a new declaration is
// compatible with those data. The rules are in core/declaration/schema.hpp. Format: docs/internals/formats/tables.md.
#pragma once

#include <cstdint>
#include <string>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// A hash of the declaration. It is equal for two declarations that store the same types, derive the same views and finders, and send the
/// same messages. It is never 0.
std::uint64_t declaration_digest(const system_declaration& system);
/// The digest of the stored declaration, or 0 if no declaration is stored.
std::uint64_t stored_digest(const snapshot& s);
/// The stored schema, in the form that schema_of() returns. Empty if no declaration is stored.
std::string stored_schema(const snapshot& s);

/// Throws storage_error (format) if the system would misread the data, or could not deliver a stored message or timer. The error lists
/// every line that must be added to the declaration. The outbox and the timers are read only if the declaration has changed.
void check_schema(const snapshot& s, const system_declaration& system);
/// Like check_schema(), but allows a change in the placement rules, which choose an aggregate's shard, and states that must be
/// rebuilt. A restore can move aggregates between shards, and derive their states again.
void check_schema_to_restore(const snapshot& s, const system_declaration& system);
/// Whether the data are in several shards, and a context has gained or lost its placement rule, which chooses the shard of its aggregates.
bool has_placement_changed(const snapshot& s, const system_declaration& system);
/// Runs check_schema(), and stores the declaration. It must be committed before anything is written under the new declaration.
void record_schema(write_transaction& tx, const system_declaration& system);

}  // namespace crema::storage
