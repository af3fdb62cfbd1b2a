// What damaged pages of a data file mean for its events: `verify` reports them, `restore` continues if it can read what it needs, and a
// node does not serve the file. These checks run before LMDB opens it.
#pragma once

#include <filesystem>
#include <string>

#include "storage/kv/lmdb/page_check.hpp"
#include "storage/maintenance/maintenance.hpp"

namespace crema::storage {

/// The `verify` report for damaged pages: the errors, and what can still be restored. No other checks have run.
verify_report report_of(const page_report& pages);

/// Checks `backup` before a restore. Only the journal and its metadata must be intact; with a `last_offset` to restore, the journal may be
/// damaged after it. Otherwise throws storage_error (corrupt) with the location and, if there is one, the last restorable offset. Returns
/// whether the pages can also be copied as they are.
bool require_readable(const std::filesystem::path& backup, std::optional<std::uint64_t> last_offset);

/// Call before the first read from a store that is open, locked and in doubt (store::integrity_warning). Throws storage_error (corrupt)
/// with the first error if its pages are damaged.
void require_intact_pages(const std::filesystem::path& directory, const std::string& integrity_warning);

}  // namespace crema::storage
