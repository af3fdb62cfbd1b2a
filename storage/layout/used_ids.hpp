// Detects that an id is unused, which saves a read of the store. Ids arrive only nearly in order, so a single high-water mark would too
// often answer "maybe used". Instead there is one high-water mark for each remainder of the id modulo 251. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "core/base/process/assertion.hpp"

namespace crema::storage {

class used_ids {
 public:
  void add_all_up_to(std::uint64_t highest) noexcept {
    for (auto& mark : marks_) {
      assert_that(mark == 0, "the range of used ids is added first");
      mark = highest;
    }
  }
  void add(std::uint64_t n) noexcept {
    auto& mark = marks_[n % marks_.size()];
    for (auto seen = mark.load(); seen < n && !mark.compare_exchange_weak(seen, n);) {}
  }
  /// Returns false only if the id was never added.
  bool may_contain(std::uint64_t n) const noexcept { return n <= marks_[n % marks_.size()].load(); }

 private:
  std::array<std::atomic<std::uint64_t>, 251> marks_{};  // the count is prime, so that a shard's evenly spaced ids spread over all marks
};

}  // namespace crema::storage
