#pragma once

#include <cstdint>

namespace crema::actors {

/// A leader's promise that no record of its shard has, or will ever have, a sequence in [first, end), and that all records before `first`
/// are committed (ADR 151).
struct journal_gap {
  /// A leader may promise to leave up to this many sequences unused without storing the promise in a commit. The next leader does not know
  /// of such a promise, so each new leader skips this many sequences after the last record. FROZEN: all versions must use the same value.
  static constexpr std::uint64_t uncommitted_max = 4096;

  std::uint64_t first = 0, end = 0;
};

}  // namespace crema::actors
