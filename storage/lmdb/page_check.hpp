// Whether the pages of an LMDB file fit together, looked at without LMDB: all at once while nobody writes, or as a scrub.
//
// Problem: LMDB trusts its pages. A cut file, a zeroed page or a spoilt number in one leads it behind the file's end, round in circles, or
// to a failed assertion. Solution: the pages of data that may be damaged are looked at first, with bounds on everything:
// each page is read by pread. What has no fault here, LMDB can read to its end.
//
// Memory of check_pages: a bit for each page of the file, and a page for each level of a tree, of which there are 32 at most.
//
// Reads the file as LMDB 0.9 writes it on a 64-bit machine.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/maintenance/maintenance.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct page_report {
  std::vector<std::string> faults;  ///< one sentence each, with the page and whose it is; at most faults_max
  std::uint64_t faults_total = 0;
  std::array<bool, table_count> damaged{};  ///< tables that cannot be read to their end
  std::uint64_t journal_sound_to = 0;       ///< key of the last block of the journal before its first damage
  /// The file was not closed, or a page has flags or sizes that only a writer would trip over.
  bool is_only_readable = false;

  static constexpr std::size_t faults_max = 100;
  bool sound() const noexcept { return faults_total == 0; }
  bool is_fit_to_copy() const noexcept { return sound() && !is_only_readable; }
  bool is_damaged(table t) const noexcept { return damaged[static_cast<std::size_t>(t)]; }
};

/// Nobody may write to the file meanwhile: call it under the directory's lock.
/// Throws storage_error: io (the file cannot be read), format (it is not an LMDB file of this kind).
page_report check_pages(const std::filesystem::path& data_file);

// For offline work (app/commands/offline.cpp), before LMDB opens the file: `verify` reports what is damaged, `restore` goes on with what it
// needs and can read, and a file in doubt is not served.

/// Nothing where there is no data file, or an empty one: opening the store says why. Throws storage_error: locked (a process writes to the
/// directory), and what check_pages throws.
std::optional<page_report> look_at_pages(const std::filesystem::path& directory);

/// The report of `verify` on pages that are not sound: their faults, and what can still be restored. Nothing else was looked at.
verify_report report_of(const page_report& pages);

/// Before a restore from `backup`. Only the journal and what tells of it have to be sound; and of a damaged journal, what lies
/// before the damage, where the target is an offset there. Throws storage_error (corrupt) otherwise, with the place, and with the
/// last offset that can be restored where there is one. Returns whether the pages are also fit to copy.
bool require_readable(const std::filesystem::path& backup, const restore_target& target);

/// Where the store of `directory` is open, locked, and in doubt (store::doubt): before anything of it is read. Throws storage_error
/// (corrupt), with the first fault, where its pages are not sound.
void require_sound_pages(const std::filesystem::path& directory, const std::string& doubt);

/// The file as one snapshot has it, which lives meanwhile.
struct pages_of_snapshot {
  int file = -1;
  std::size_t page_bytes = 0;
  std::function<std::optional<std::string_view>(table)> tree_of;  ///< what LMDB's list of tables has for it
};

/// store::scrub of a file that is in use: one leaf page after the other, in the order of the keys, each value against its checksum.
///
/// Problem: damage is to be found before a reader needs the value, and LMDB trusts its pages: a walk over all of them by its cursors
/// comes to each spoilt number, and some of those end the process. It also maps what it reads, which an idle node does not give back.
/// Solution: pages are read from the file, without LMDB. A page that is damaged costs what lies below it, and the walk goes on where the
/// page before said that it ends: always behind where it was.
scrubbed scrub_pages(const pages_of_snapshot& pages, scrub_position& from, std::uint64_t bytes);

}  // namespace crema::storage
