// Detects unused numbers without a read. Numbers arrive only nearly in order, so a single high-water mark is not enough: each remainder has
// its own. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "core/base/process/assertion.hpp"

namespace crema::storage {

class used_numbers {
 public:
  void add_all_up_to(std::uint64_t highest) noexcept {
    for (auto& mark : marks_) {
      assert_that(mark == 0, "the range of used numbers is added first");
      mark = highest;
    }
  }
  void add(std::uint64_t n) noexcept {
    auto& mark = marks_[n % marks_.size()];
    for (auto seen = mark.load(); seen < n && !mark.compare_exchange_weak(seen, n);) {}
  }
  /// False: it was never added.
  bool may_contain(std::uint64_t n) const noexcept { return n <= marks_[n % marks_.size()].load(); }

 private:
  std::array<std::atomic<std::uint64_t>, 251> marks_{};  // a prime: the numbers of a shard have gaps of one size
};

}  // namespace crema::storage
