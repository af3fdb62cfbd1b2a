// Limits how many threads one sender (a user, device, API key or guest) can occupy in the rules of one context. A thread cannot be taken
// away from a running step, so the limit is checked before the step begins. Steps that take microseconds hardly ever reach the limit. The
// counters are shared and thread-safe; each entity has its own object.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <utility>

#include "core/base/process/step_label.hpp"

namespace crema::actors {

class thread_share {
 public:
  static constexpr int of_sender_max = 3, of_address_max = 2 * of_sender_max;

  /// Counts the calling thread as occupied by the client `sender`, until release(). Returns false if that client, or its network address,
  /// already occupies as many threads as it may.
  bool acquire(process::sender_id sender, std::uint16_t context) noexcept {
    if (!sender.has_quota()) return true;
    const bool has_room = ++*(own_ = count_of(sender.bits, context)) <= of_sender_max;
    if (sender.origin() != sender.bits) of_address_ = count_of(sender.origin(), context);
    if ((of_address_ == nullptr || ++*of_address_ <= of_address_max) && has_room) return true;
    release();
    return false;
  }

  void release() noexcept {
    if (own_ == nullptr) return;
    --*std::exchange(own_, nullptr);
    if (of_address_ != nullptr) --*std::exchange(of_address_, nullptr);
  }

 private:
  static constexpr unsigned index_bits = 14;

  // The counters form a fixed hash table, so senders whose hashes collide share a counter.
  static std::atomic<int>* count_of(std::uint64_t sender, std::uint16_t context) noexcept {
    static constinit std::array<std::atomic<int>, 1U << index_bits> counts{};
    return &counts[process::mix(process::mix(sender, context), 0) >> (64 - index_bits)];
  }

  std::atomic<int>* own_ = nullptr;
  std::atomic<int>* of_address_ = nullptr;
};

}  // namespace crema::actors
