#pragma once

#include <cstdint>

namespace crema::actors {

/// A leader's promise that no record of its shard has or will have a sequence in [first, end), and that all records before `first` are
/// committed (docs/adr/0151).
struct journal_gap {
  /// A leader promises up to so many sequences without a commit. So each leader begins that far after the last record. FROZEN
  static constexpr std::uint64_t uncommitted_max = 4096;

  std::uint64_t first = 0, end = 0;
};

}  // namespace crema::actors
