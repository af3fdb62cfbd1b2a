// Tracks which lines of a file `crema import` has committed in a shard. There is one bit for each line, in the table `meta`
// (docs/formats/tables.md). The bit is set in the commit that stores the line's journal record, so a line is either imported and marked, or
// neither.
//
// The bits are stored in blocks. Each block also has the sum of its lines' checksums, with which `crema import` detects that a file has
// changed. The sum is a separate entry, so that an erasure of personal data can remove the sum without touching the bits.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/queries/stored.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The bits for `per_block` consecutive lines of one import. A bit is set if this shard has committed the line.
struct imported_lines {
  static constexpr std::uint64_t per_block = 1024;  ///< FROZEN

  std::uint64_t first = 0;                ///< the number of the line that the first bit stands for
  std::string bits;                       ///< the lowest bit of each byte comes first
  std::optional<std::uint64_t> checksum;  ///< nullopt if one of the lines had personal data that were erased

  // In the functions below, a line is identified by an idempotency key that has `is_of_import` set.

  static bool contains(const snapshot& now, const idempotency_key& line);
  /// Marks the lines as imported. To read and write each block only once, it may sort `lines`.
  static void add(write_transaction& tx, std::span<idempotency_key> lines);
  /// The key in `meta` of the checksum of the line's block.
  static std::string checksum_key(const idempotency_key& line);
  static std::vector<imported_lines> of_import(const snapshot& now, std::uint64_t import_id);
};

}  // namespace crema::storage
