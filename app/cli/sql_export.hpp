// `crema export`: writes the collections of a running node to a directory that DuckDB's IMPORT DATABASE can load (use-duckdb.md). It reads
// the rows through the HTTP API, and holds only one page in memory at a time.
#pragma once

#include <filesystem>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/remote.hpp"

namespace crema::cli {

/// Exports all collections into `directory`. The node must serve one of `systems`. Throws usage_error if `directory` is not empty. If any
/// row cannot be read or written, removes the files that it has written, and throws command_failed.
int export_tables(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& directory);

}  // namespace crema::cli
