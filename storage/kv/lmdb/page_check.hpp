// Checks the page structure of an LMDB file without using LMDB: either offline in one pass, or as a scrub.
//
// LMDB trusts its pages. A truncated file, a zeroed page or a corrupt number can make it read past the end, loop forever, or fail an
// assertion. So suspect data are first read with pread and fully bounds-checked. LMDB can read all data that pass this check.
//
// check_pages() needs one bit of memory for each page of the file, and one page for each of a tree's at most 32 levels.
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

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct page_report {
  std::vector<std::string> faults;  ///< a sentence for each fault, naming the page and its table; at most faults_max
  std::uint64_t faults_total = 0;
  std::array<bool, table_count> damaged{};  ///< tables that cannot be read to their end
  std::uint64_t journal_intact_to = 0;      ///< the key of the last journal block before the journal's first damaged page
  /// True if the file can be read but is not safe to write: it was not closed, or a page has invalid flags or sizes that affect only a
  /// writer.
  bool is_only_readable = false;

  static constexpr std::size_t faults_max = 100;
  bool sound() const noexcept { return faults_total == 0; }
  bool is_safe_to_copy() const noexcept { return sound() && !is_only_readable; }
  bool is_damaged(table t) const noexcept { return damaged[static_cast<std::size_t>(t)]; }
};

/// Checks all pages of the file. No process may write to the file meanwhile, so hold the directory's lock.
/// Throws storage_error: io (the file cannot be read), format (it is not an LMDB file of this kind).
page_report check_pages(const std::filesystem::path& data_file);

/// Locks the directory and calls check_pages() on its data file. Returns nullopt if the data file is missing or empty; opening the store
/// then reports the cause. Throws storage_error: locked (a process is writing to the directory), and the errors of check_pages().
std::optional<page_report> inspect_pages(const std::filesystem::path& directory);

/// The data file as one snapshot sees it. The snapshot must stay open while its pages are read.
struct pages_of_snapshot {
  int file = -1;
  std::size_t page_bytes = 0;
  std::function<std::optional<std::string_view>(table)> tree_of;  ///< returns the table's entry in LMDB's main database
  entry_namer name_entry = name_by_table;
};

/// Implements store::scrub for a file in use: visits the leaf pages in key order and verifies each value's checksum.
///
/// Reads the file directly instead of through an LMDB cursor. A cursor would follow corrupt page numbers, which can kill the process, and
/// would leave the pages mapped in memory. A damaged page is skipped with its subtree. The scan then resumes at the next key in the parent
/// page, so it always advances.
scrub_result scrub_pages(const pages_of_snapshot& pages, scrub_position& from, std::uint64_t bytes);

}  // namespace crema::storage
