// Views and events of a system as tables in PostgreSQL: docs/postgresql.md has what people see there.
//
// What people read is views in the schema of the system's name. Behind them are tables in a schema of their own, "cafeteria_copy_1". A new
// copy, of another history or with other columns, is made beside it, "cafeteria_copy_2"; once it has caught up, the views show it instead.
// Of data in several shards, each has a copy of its own, and the views show them together.
#pragma once

#include <memory>

#include "app/outbound/settings.hpp"
#include "core/ports/view_copy.hpp"

namespace crema::outbound {

/// Null where the settings name no database. `system` outlives it.
std::shared_ptr<view_copy> make_postgresql_copy(const system_declaration& system, const postgresql_settings& settings, shard_place in);

}  // namespace crema::outbound
