// A suspension keeps actors from using data while an erasure rewrites that data (actors/background/eraser.hpp).
//
// The eraser publishes the suspension in the directory, and then sends suspension_changed to the registered actors. An actor registers
// before it first reads the directory, so no actor can miss a suspension. Partitions hold back the deliveries to the suspended aggregates,
// and projectors and the timer service pause. All of these actors drop their cached copies of the data.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>

namespace crema::actors {

struct suspension {
  std::set<std::pair<std::uint16_t, std::uint64_t>> aggregates;  ///< the context and the id of each suspended aggregate
  std::atomic<std::size_t> unconfirmed{0};
};
using suspension_ptr = std::shared_ptr<suspension>;

struct suspension_changed {
  suspension_ptr now;  ///< the current suspension; null if the suspension has ended

  /// The receiving actor calls this to confirm that it has stopped using the data that the erasure will rewrite, and will append no further
  /// record that is based on that data.
  void confirm() const {
    if (now) --now->unconfirmed;
  }
};

}  // namespace crema::actors
