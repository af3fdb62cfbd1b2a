// Coalesces the wake-ups of other threads (docs/adr/0138).
//
// A thread woken for the first of fifty messages finishes it before the second arrives, and sleeps again. A wake-up or a socket write costs
// more than handling a message. So a thread that works in rounds defers its wake-ups to the end of the round. No timer is involved: under
// light load, a round has one message.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace crema::process {

/// Defers the creating thread's wake-ups for its lifetime. A nested batch has no effect.
class wake_batch {
 public:
  using wake_ups = std::vector<std::pair<const void*, std::function<void()>>>;

  /// `schedule_flush` is called at the first deferred wake-up, and must arrange a flush() soon. Without it, the destructor flushes.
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
    if (has(kept, whom)) return;
    kept.emplace_back(whom, std::move(wake_up));
    if (kept.size() == 1 && current->schedule_flush_) current->schedule_flush_();
  }

  /// Runs this thread's deferred wake-ups, if any. Also call it before waiting for a thread whose wake-up may be deferred.
  static void flush() {
    while (current != nullptr && !current->kept_.empty()) run(std::exchange(current->kept_, {}));
  }

  /// For a round that may end on another thread, which then calls run().
  void move_to(wake_ups& of_round) {
    for (auto& k : kept_)
      if (!has(of_round, k.first)) of_round.push_back(std::move(k));
    kept_.clear();
  }
  static void run(wake_ups&& all) {
    for (const auto& [whom, wake_up] : all) wake_up();
    all.clear();
  }

 private:
  static bool has(const wake_ups& all, const void* whom) {
    return std::any_of(all.begin(), all.end(), [whom](const auto& k) { return k.first == whom; });
  }

  static inline thread_local wake_batch* current = nullptr;
  const std::function<void()> schedule_flush_;
  wake_ups kept_;
};

}  // namespace crema::process
