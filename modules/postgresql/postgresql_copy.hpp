// Copies a system's views and events to PostgreSQL tables. See docs/postgresql.md.
//
// Users read SQL views in a schema named after the system. The tables are in a separate schema, "cafeteria_copy_1". If the history or the
// columns change, a new copy is built in "cafeteria_copy_2", and the SQL views switch once it has caught up. Each shard has its own copy,
// and the SQL views combine them.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "core/ports/view_copy.hpp"

namespace crema::postgresql {

struct copy_settings {
  std::string url;  ///< empty: nothing is copied
  std::string password;
  std::size_t remembered_max = 500'000;  ///< rows of each view
};

/// Null where the settings name no database. `system` outlives it.
std::shared_ptr<view_copy> make_postgresql_copy(const system_declaration& system, const copy_settings& settings, shard_position in);

}  // namespace crema::postgresql
