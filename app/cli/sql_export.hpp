// `crema export`: the collections of a running node as a directory for DuckDB's IMPORT DATABASE (docs/sql.md). It reads the HTTP API, and
// keeps one page in memory.
#pragma once

#include <filesystem>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/remote.hpp"

namespace crema::cli {

/// The node must serve one of `systems`. Throws usage_error if `directory` is not empty. Throws command_failed, and removes its files,
/// unless every row was read and written.
int export_tables(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& directory);

}  // namespace crema::cli
