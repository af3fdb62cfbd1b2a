// Wraps a store with a Bloom filter that rules out absent index keys without a read (docs/adr/0003).
//
// New aggregates and rows are looked up by key or finder too, and each such miss descends the tree of a large table. The filter holds the
// index key groups (storage/layout/layout: index_group) that may exist. Each transaction adds its groups before it commits. Existing groups
// are loaded when the store opens; until that finishes, the result is "maybe". Erased keys stay in the filter until the next open.
// Threads: see storage/store.hpp.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "storage/store.hpp"

namespace crema::storage {

/// A set of hashes with false positives but no false negatives. Pure.
///
/// A split block Bloom filter (Putze, Sanders, Singler 2007, as in the Parquet format): all bits of a hash are in one 32-byte block, so a
/// lookup touches one cache line. The false positive rate is 1 in 100 at 10 bits per hash, and 1 in 10,000 at 20 bits. Overfilling only
/// raises that rate.
class bloom_filter {
 public:
  /// `bytes`: rounded up to whole blocks, one at least.
  explicit bloom_filter(std::size_t bytes);

  /// Thread-safe. The hash is visible to any thread that synchronizes with the caller through a lock or a commit.
  void add(std::uint64_t hash) noexcept;
  void add(std::span<const std::uint64_t> hashes) noexcept;  ///< prefetches, so it is faster than single calls
  /// False: it was not added. Any thread.
  bool may_contain(std::uint64_t hash) const noexcept;

 private:
  static constexpr std::size_t words = 8;
  struct alignas(words * sizeof(std::uint32_t)) block {
    std::array<std::atomic<std::uint32_t>, words> word{};
  };
  std::size_t block_of(std::uint64_t hash) const noexcept;

  std::vector<block> blocks_;
};

enum class learning : std::uint8_t {
  at_opening,     ///< before this returns
  in_background,  ///< on a background thread
};

/// `bytes`: the filter size; 0 disables the filter, so the result is always "maybe".
/// `told`: called once by the loading thread when it ends, with an error message or "". After an error, the result stays "maybe".
std::unique_ptr<store> make_filtered_store(std::shared_ptr<store> below, std::size_t bytes, learning how,
                                           std::function<void(const std::string&)> told = {});

}  // namespace crema::storage
