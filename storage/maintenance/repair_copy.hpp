// Builds one intact data file from two damaged replicas, if they are damaged in different places (ADR 129).
#pragma once

#include <filesystem>
#include <stop_token>

#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// `directory` holds a copy of another replica's data file, and `own` is this node's replica. Verifies the copy, and replaces its damaged
/// entries with the entries of `own`. It only copies intact entries, and never guesses an entry.
///
/// `own` may be ahead of the copy, and may advance meanwhile. The copy is then correct only after the log entries in between have been
/// applied to it. Those log entries overwrite or erase each entry that was taken from a later state.
///
/// Blocks. Throws storage_error: corrupt (an entry is damaged in both replicas, or the copy has damaged pages), stopped, expired, full, io.
void repair_copy(const std::filesystem::path& directory, lmdb_options options, const store& own, const std::stop_token& stop);

}  // namespace crema::storage
