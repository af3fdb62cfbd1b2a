// Wraps a store with a Bloom filter that rules out absent index keys without a read (ADR 3).
//
// Creating an aggregate or a row often begins with a lookup by key or by finder (a declared query) that finds nothing. Without the filter,
// each miss would descend the tree of a large table. The filter holds each "group" that may exist: a key prefix that the index entries of
// one lookup share (index_group() in storage/layout/layout.hpp). Each transaction adds its groups before it commits. Existing groups are
// loaded when the store opens; until loading has finished, may_contain() always returns true. Erased keys stay in the filter until the
// store is opened again.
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

/// A set of hashes that can give false positives but no false negatives.
///
/// A split block Bloom filter (Putze, Sanders, Singler 2007, as in the Parquet format): all bits of a hash are in one 32-byte block, so a
/// lookup touches one cache line. The false positive rate is 1 in 100 at 10 bits per hash, and 1 in 10,000 at 20 bits. Overfilling only
/// raises that rate.
class bloom_filter {
 public:
  /// `bytes` is the size of the filter. It is rounded up to whole blocks, and to at least one block.
  explicit bloom_filter(std::size_t bytes);

  /// Adds a hash. Thread-safe. The hash is visible to any thread that synchronizes with the caller through a lock or a commit.
  void add(std::uint64_t hash) noexcept;
  void add(std::span<const std::uint64_t> hashes) noexcept;  ///< adds many hashes, faster than one by one
  /// Returns false only if the hash was never added. Thread-safe.
  bool may_contain(std::uint64_t hash) const noexcept;

 private:
  static constexpr std::size_t words = 8;
  struct alignas(words * sizeof(std::uint32_t)) block {
    std::array<std::atomic<std::uint32_t>, words> word{};
  };
  std::size_t block_of(std::uint64_t hash) const noexcept;

  std::vector<block> blocks_;
};

/// When the existing index keys are loaded into the filter.
enum class filter_loading : std::uint8_t {
  at_opening,     ///< before make_filtered_store() returns
  in_background,  ///< on a background thread
};

/// `bytes` is the size of the filter. 0 disables the filter, so that may_contain() always returns true.
/// `on_loaded` is called once by the background thread when loading ends, with an error message, or with "" on success. After an error,
/// may_contain() always returns true.
std::unique_ptr<store> make_filtered_store(std::shared_ptr<store> below, std::size_t bytes, filter_loading how,
                                           std::function<void(const std::string&)> on_loaded = {});

}  // namespace crema::storage
