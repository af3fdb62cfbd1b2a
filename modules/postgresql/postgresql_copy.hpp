// Copies a system's aggregates, views and events to PostgreSQL tables. See docs/how-to/copy-to-postgresql.md.
//
// Users read SQL views in a schema named after the system, such as "cafeteria". The tables are in a separate schema, "cafeteria_copy_1".
// After a restore or a change of the columns, new tables are built in "cafeteria_copy_2", and the SQL views switch to them once they have
// caught up. Each shard has its own tables, and the SQL views combine them.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "core/ports/view_copy.hpp"

namespace crema::postgresql {

struct copy_settings {
  std::string url;  ///< the database's URL; if empty, nothing is copied
  std::string password;
  std::size_t cached_bytes_max = std::size_t{128} << 20U;  ///< for the rows of each view that stay cached in memory
  std::vector<shard_id> elsewhere{};                       ///< the shards that the settings give another database, or none
};

/// Returns the copy for the shard `in`, or null if the settings name no database or the shard belongs to no microservice. `system` must
/// outlive the copy. Throws std::invalid_argument if the system cannot be copied.
std::shared_ptr<view_copy> make_postgresql_copy(const system_declaration& system, const copy_settings& settings, shard_position in);

}  // namespace crema::postgresql
