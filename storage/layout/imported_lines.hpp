// Tracks which lines of a file `crema import` has committed in a shard. Each line has one bit and a checksum, in the table `meta`
// (formats/tables.md). Both are written in the commit that stores the line's journal record, so a line is either imported and marked,
// or neither. An erasure of personal data removes the checksum, and leaves the bit.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/ports/line_run.hpp"
#include "core/queries/stored.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The bits for `per_block` consecutive lines of one import. A bit is set if this shard has committed the line.
struct imported_lines {
  static constexpr std::uint64_t per_block = 1024;  ///< FROZEN

  std::uint64_t first = 0;                ///< the number of the line that the first bit stands for
  std::string bits;                       ///< the lowest bit of each byte comes first
  std::optional<std::uint64_t> checksum;  ///< the sum of the lines' checksums; nullopt if one of them was erased

  // In the functions below, a line is identified by an idempotency key that has `is_of_import` set.

  /// Returns nullopt if the line is not imported, and 0 if its checksum was erased.
  static std::optional<std::uint64_t> checksum_of(const snapshot& now, const idempotency_key& line);
  static std::vector<line_checksum> within(const snapshot& now, const line_range& lines);
  /// Marks the lines as imported, and stores their fingerprints as their checksums. It may sort `lines`.
  static void add(write_transaction& tx, std::span<idempotency_key> lines);
  static std::vector<imported_lines> of_import(const snapshot& now, std::uint64_t import_id);
  /// The number of imported lines of all imports.
  static std::uint64_t count(const snapshot& now);
};

}  // namespace crema::storage
