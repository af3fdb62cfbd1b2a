// Makes one intact state from two damaged ones (ADR 129).
#pragma once

#include <filesystem>
#include <stop_token>

#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Verifies the copy of another replica in `directory`, and replaces its damaged entries by those of `own`. It only copies intact entries,
/// and never guesses one.
///
/// `own` may be ahead of the copy, and may advance meanwhile. The copy is then correct only after the log entries in between are applied
/// to it: they overwrite or erase each entry that was taken too early.
///
/// Blocks. Throws storage_error: corrupt (both lack an entry, or the copy has damaged pages), stopped, expired, full, io.
void mend_copy(const std::filesystem::path& directory, lmdb_options options, const store& own, const std::stop_token& stop);

}  // namespace crema::storage
