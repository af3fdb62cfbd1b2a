// Coalesces the wake-ups of other threads (ADR 138).
//
// Suppose that a thread sends fifty messages to another thread. If it wakes the receiver for each message, the receiver finishes the first
// message before the second arrives, and sleeps again. A wake-up or a socket write costs more than handling a message. So a thread that
// handles its pending work in batches (rounds) defers its wake-ups to the end of each round. This needs no timer, and adds no delay under
// light load, where a round has only one message.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace crema::process {

/// While a wake_batch exists, the wake-ups of the thread that created it are deferred. A nested batch has no effect.
class wake_batch {
 public:
  using wake_ups = std::vector<std::pair<const void*, std::function<void()>>>;

  /// `schedule_flush` is called at the first deferred wake-up, and must arrange for flush() to be called soon. If it is empty, the wake-ups
  /// wait for the destructor.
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

  /// Defers `wake_up` to the next flush, or calls it immediately if this thread has no batch. Several wake-ups for the same `target` are
  /// merged into one. `wake_up` must keep alive every object that it uses.
  template <class WakeUp>
  static void wake(const void* target, WakeUp wake_up) {
    if (current == nullptr) return wake_up();
    auto& deferred = current->deferred_;
    if (has(deferred, target)) return;
    deferred.emplace_back(target, std::move(wake_up));
    if (deferred.size() == 1 && current->schedule_flush_) current->schedule_flush_();
  }

  /// Runs this thread's deferred wake-ups, if any. Also call it before waiting for a thread whose wake-up may be deferred.
  static void flush() {
    while (current != nullptr && !current->deferred_.empty()) run(std::exchange(current->deferred_, {}));
  }

  /// Moves this batch's deferred wake-ups into the list `of_round`. Use it if another thread may finish the round of work; that thread then
  /// passes the list to run().
  void move_to(wake_ups& of_round) {
    for (auto& k : deferred_)
      if (!has(of_round, k.first)) of_round.push_back(std::move(k));
    deferred_.clear();
  }
  static void run(wake_ups&& all) {
    for (const auto& [target, wake_up] : all) wake_up();
    all.clear();
  }

 private:
  static bool has(const wake_ups& all, const void* target) {
    return std::any_of(all.begin(), all.end(), [target](const auto& k) { return k.first == target; });
  }

  static inline thread_local wake_batch* current = nullptr;
  const std::function<void()> schedule_flush_;
  wake_ups deferred_;
};

}  // namespace crema::process
