// Lets a thread wake another one once for many things that it hands over (docs/adr/0081).
//
// Problem: a thread that is woken for the first of fifty messages is done with that before the second comes, and sleeps again. To wake it,
// and to write to a socket, each take longer than a message does. Solution: a thread that works in rounds keeps its wake-ups until the
// round is over. No timer is involved: with little to do, a round has one message.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace crema::process {

/// Keeps the wake-ups of the thread that makes it, for as long as it lives. Within another one, it does nothing.
class wake_batch {
 public:
  /// `schedule_flush` is called with the first wake-up that is kept, and has flush() called soon. Without it, the end of this does that.
  explicit wake_batch(std::function<void()> schedule_flush = {}) : schedule_flush_(std::move(schedule_flush)) {
    if (current == nullptr) current = this;
  }
  ~wake_batch() {
    if (current != this) return;
    flush();
    current = nullptr;
  }
  wake_batch(const wake_batch&) = delete;
  wake_batch& operator=(const wake_batch&) = delete;

  /// Calls `wake_up` with the next flush, once for all calls with the same `whom`; at once, if this thread has no batch. It has to keep
  /// alive what it uses.
  template <class WakeUp>
  static void wake(const void* whom, WakeUp wake_up) {
    if (current == nullptr) return wake_up();
    auto& kept = current->kept_;
    if (std::any_of(kept.begin(), kept.end(), [whom](const auto& k) { return k.first == whom; })) return;
    kept.emplace_back(whom, std::move(wake_up));
    if (kept.size() == 1 && current->schedule_flush_) current->schedule_flush_();
  }

  /// Of this thread, if it has a batch. Also before it waits for one of those that it has not woken yet.
  static void flush() {
    while (current != nullptr && !current->kept_.empty())
      for (const auto& [whom, wake_up] : std::exchange(current->kept_, {})) wake_up();
  }

 private:
  static inline thread_local wake_batch* current = nullptr;
  const std::function<void()> schedule_flush_;
  std::vector<std::pair<const void*, std::function<void()>>> kept_;
};

}  // namespace crema::process
