// Decides what to do about damaged pages in a data file: `verify` reports them, `restore` continues if it can read what it needs, and a
// node does not serve the file. These checks run before LMDB opens the file.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "storage/integrity/verify_report.hpp"
#include "storage/kv/lmdb/page_check.hpp"

namespace crema::storage {

/// The `verify` report for damaged pages: the errors, and what can still be restored. No other checks have run.
verify_report report_of(const page_report& pages);

/// Checks `backup` before a restore. Only the journal and its metadata must be intact. If the restore ends at `last_offset`, the journal
/// may be damaged after that offset. Otherwise this throws storage_error (corrupt), with the location of the damage and, if there is one,
/// the last offset that can be restored. Returns whether the pages are also safe to copy unchanged.
bool require_readable(const std::filesystem::path& backup, std::optional<std::uint64_t> last_offset);

/// Call this before the first read from a store that is open and locked, and whose integrity is in doubt (store::integrity_warning). If
/// pages are damaged, it throws storage_error (corrupt) with the first error.
void require_intact_pages(const std::filesystem::path& directory, const std::string& integrity_warning);

}  // namespace crema::storage
