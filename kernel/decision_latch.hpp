#pragma once

#include <atomic>

namespace crema::kernel {

/// Says which entity (actor) may add intents and read locks to an aggregate's lock, or append a line of an import. Two entities can compete
/// for that right: the aggregate's own entity, and an entity that decides a batch of asks to several aggregates. Neither entity ever waits
/// for the latch.
///
/// The aggregate's own entity takes the latch even if the other entity holds it, and keeps the latch while it has work. The entity of a
/// batch gets the latch only if the latch is free. An entity that has lost the latch notices the loss when it tries to add its intent or
/// read lock, and then discards its decision. Thread-safe.
class decision_latch {
 public:
  using holder = const void*;

  void take(holder h) noexcept { holder_ = h; }
  bool try_take(holder h) noexcept { return replace(nullptr, h); }
  /// Does nothing if `h` has lost the latch.
  void release(holder h) noexcept { replace(h, nullptr); }
  bool is_held_by(holder h) const noexcept { return holder_ == h; }

 private:
  bool replace(holder expected, holder next) noexcept { return holder_.compare_exchange_strong(expected, next); }

  std::atomic<holder> holder_{nullptr};
};

}  // namespace crema::kernel
