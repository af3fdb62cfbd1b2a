// A store that can say at once what is surely not in the index: wraps any other (docs/adr/0032).
//
// What is new is looked for all the same: an aggregate by its key, a row by its finder. Such a look, which finds nothing, goes through the
// whole tree of a large table. Here a Bloom filter holds the groups of index keys (storage/tables/layout: index_group) that may
// exist: each transaction adds its own before it commits, and what was there at the opening is learnt from the table. Until all of it is
// learnt, the answer is "maybe". What is erased stays in the filter until the next opening.
// Threads: as storage/store.hpp says.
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

/// Which hashes were added: "no" is certain, "maybe" is wrong now and then. Pure.
///
/// A split block Bloom filter (Putze, Sanders, Singler 2007; the one that Parquet's format describes): all bits of a hash lie in one block
/// of 32 bytes, so that a question costs one line of memory. With 10 bits for each hash one answer in a hundred is "maybe" in vain, with
/// 20 bits one in ten thousand; a filter that is fuller than planned says "maybe" more often, and is never wrong.
class bloom_filter {
 public:
  /// `bytes`: rounded up to whole blocks, one at least.
  explicit bloom_filter(std::size_t bytes);

  /// Any thread. A thread that learns by a lock or a commit that something was added finds it.
  void add(std::uint64_t hash) noexcept;
  void add(std::span<const std::uint64_t> hashes) noexcept;  ///< faster than one by one: memory is asked for ahead
  /// False: it was not added. Any thread.
  bool may_have(std::uint64_t hash) const noexcept;

 private:
  static constexpr std::size_t words = 8;
  struct alignas(words * sizeof(std::uint32_t)) block {
    std::array<std::atomic<std::uint32_t>, words> word{};
  };
  std::size_t block_of(std::uint64_t hash) const noexcept;

  std::vector<block> blocks_;
};

enum class learning : std::uint8_t {
  at_opening,  ///< before this returns
  beside,      ///< on a thread of its own, which interrupts nobody
};

/// `bytes`: of the filter; 0: there is none, and the answer is always "maybe".
/// `told`: once, by the learning thread, when it has ended: empty, or why not all could be read; the answer then stays "maybe".
std::unique_ptr<store> make_filtered_store(std::shared_ptr<store> below, std::size_t bytes, learning how,
                                           std::function<void(const std::string&)> told = {});

}  // namespace crema::storage
