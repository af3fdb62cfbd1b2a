// Keeps actors away from data that an erasure rewrites (actors/background/eraser.hpp).
//
// The eraser publishes the suspension in the directory, then sends suspension_changed to the registered actors. An actor registers before
// it first reads the directory, so none misses it. Partitions hold back the deliveries to the suspended aggregates; projectors and timers
// pause. All drop what they have cached of that data.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>

namespace crema::actors {

struct suspension {
  std::set<std::pair<std::uint16_t, std::uint64_t>> aggregates;  ///< by context and number
  std::atomic<std::size_t> unconfirmed{0};
};
using suspension_ptr = std::shared_ptr<suspension>;

struct suspension_changed {
  suspension_ptr now;  ///< null: it has ended

  /// Promises that the receiver appends nothing more that is based on the suspended data.
  void confirm() const {
    if (now) --now->unconfirmed;
  }
};

}  // namespace crema::actors
