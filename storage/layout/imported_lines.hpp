// Which lines of an import a shard has committed: one bit for each line, in the table `meta` (docs/formats/tables.md). The bit is derived
// from the line's record, in the same commit, so a line is either imported and marked, or neither.
//
// Lines are stored in blocks. Each block also has the sum of its lines' checksums, by which `crema import` notices that a file has changed.
// The sum has an entry of its own, so that an erasure can remove it without touching the bits.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/queries/stored.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// One block of one import in one shard.
struct imported_lines {
  static constexpr std::uint64_t per_block = 1024;  ///< FROZEN

  std::uint64_t first = 0;                ///< the line of the first bit
  std::string bits;                       ///< the lowest bit of each byte comes first
  std::optional<std::uint64_t> checksum;  ///< nullopt: one of the lines had personal data, which were erased

  // Each `line` is a key with `is_of_import`.

  static bool contains(const snapshot& now, const idempotency_key& line);
  /// Reads and writes each block once. Reorders `lines`.
  static void add(transaction& tx, std::span<idempotency_key> lines);
  /// The key in `meta` of the checksum of the line's block.
  static std::string checksum_key(const idempotency_key& line);
  static std::vector<imported_lines> of_import(const snapshot& now, std::uint64_t import_id);
};

}  // namespace crema::storage
