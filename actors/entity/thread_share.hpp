// A sender's share of the threads that run one context's rules. A thread cannot be taken back, so the share is limited in advance. Steps
// that take microseconds hardly ever reach it. Thread-safe.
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

  /// Counts the calling thread until release(). Returns false if the sender has its whole share.
  bool acquire(process::sender_id sender, std::uint16_t context) noexcept {
    if (!sender.has_budget()) return true;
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

  // Senders with the same index share a count.
  static std::atomic<int>* count_of(std::uint64_t sender, std::uint16_t context) noexcept {
    static constinit std::array<std::atomic<int>, 1U << index_bits> counts{};
    return &counts[process::mix(process::mix(sender, context), 0) >> (64 - index_bits)];
  }

  std::atomic<int>* own_ = nullptr;
  std::atomic<int>* of_address_ = nullptr;
};

}  // namespace crema::actors
