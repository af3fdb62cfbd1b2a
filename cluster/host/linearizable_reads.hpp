// Reads that have to see everything that was acknowledged before they came. Many of them wait for one answer of the leader's.
// A leader with a lease answers without asking (leader_lease).
//
// Problem: a replica may lack what others have acknowledged, and a leader may have been replaced without knowing. Solution: a majority says
// up to which entry a read has to see (Raft's ReadIndex); once the state here has come so far, the read goes on. What was lost on its way
// is asked again.
//
// Threads: one at a time. `now` is steady.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <crema/result.hpp>

namespace crema::cluster {

/// Empty: go on. Else why the state here may be old. Must neither wait nor throw: it may run on the links' thread.
using read_handler = std::function<void(std::optional<rejection>)>;

class linearizable_reads {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `seed`: random. An answer to what this node asked in an earlier life is nobody's.
  explicit linearizable_reads(std::uint64_t seed) : number_(seed) {}

  void add(read_handler go, time now) { new_.push_back({std::move(go), now}); }

  /// `ask(number)`: for an index, of the leader; false: nobody does. `applied`: how far the state here has come.
  template <class Ask>
  void advance(Ask ask, std::uint64_t applied, time now) {
    std::erase_if(known_, [&](known& k) {
      if (k.index > applied) {
        end_late(k.reads, now);
        return k.reads.empty();
      }
      for (auto& r : k.reads) r.go(std::nullopt);
      return true;
    });
    end_late(new_, now);
    end_late(asked_, now);
    if (!asked_.empty()) {  // under the same number, as the answer may only be slow; newer reads are for the next question
      if (now - asked_at_ > ask_again_after && ask(number_)) asked_at_ = now;
      return;
    }
    if (new_.empty() || !ask(number_ + 1)) return;
    ++number_;
    asked_at_ = now;
    asked_ = std::exchange(new_, {});
  }
  void answer(std::uint64_t number, std::uint64_t index) {
    if (number == number_ && !asked_.empty()) known_.push_back({index, std::exchange(asked_, {})});
  }
  bool waiting() const noexcept { return !new_.empty() || !asked_.empty() || !known_.empty(); }

 private:
  static constexpr std::chrono::milliseconds ask_again_after{200}, wait_max{3000};
  struct read {
    read_handler go;
    time since;
  };
  struct known {
    std::uint64_t index = 0;
    std::vector<read> reads;
  };
  static void end_late(std::vector<read>& some, time now) {
    std::erase_if(some, [&](read& r) {
      if (now - r.since < wait_max) return false;
      r.go(rejection::overloaded("A majority of the nodes cannot be reached, so this node's data may be stale."));
      return true;
    });
  }

  std::vector<read> new_, asked_;
  std::vector<known> known_;
  std::uint64_t number_;
  time asked_at_;
};

/// linearizable_reads for several threads, so that a read need not wait for the replica's: a thread that has reads asks for them, and the
/// one that brings the answer lets them go on. Nobody is answered under its lock.
class shared_reads {
 public:
  explicit shared_reads(std::uint64_t seed) : reads_(seed) {}

  /// It is asked for after the next close().
  void gather(read_handler go) {
    const std::lock_guard lock(mutex_);
    gathered_.push_back(std::move(go));
  }
  /// What has gathered will share a question. `now_ms`: as of current_at_ms().
  void close(linearizable_reads::time now, std::int64_t now_ms) {
    const std::lock_guard lock(mutex_);
    if (gathered_.empty()) return;
    const auto end = [this, now_ms, all = std::make_shared<group>(std::exchange(gathered_, {}))](std::optional<rejection> why) {
      if (!why) current_at_ms_ = std::max(current_at_ms_, now_ms);
      ended_.emplace_back(std::move(*all), std::move(why));
    };
    reads_.add(end, now);
  }
  void answer(std::uint64_t number, std::uint64_t index) {
    const std::lock_guard lock(mutex_);
    reads_.answer(number, index);
  }
  /// `ask`: as of linearizable_reads, and called under the lock. `applied`: how far the state has come; none: as far as was said last.
  void advance(auto ask, linearizable_reads::time now, std::optional<std::uint64_t> applied = {}) {
    std::unique_lock lock(mutex_);
    applied_ = applied.value_or(applied_);
    reads_.advance(ask, applied_, now);
    const auto ended = std::exchange(ended_, {});
    lock.unlock();
    for (const auto& [all, why] : ended)
      for (const auto& go : all) go(why);
  }

  /// Before an empty state takes the place of the present one.
  void forget_state() {
    const std::lock_guard lock(mutex_);
    applied_ = 0;
    current_at_ms_ = -1;
  }
  /// Then the state had all that was acknowledged. -1: that was never known of it.
  std::int64_t current_at_ms() const {
    const std::lock_guard lock(mutex_);
    return current_at_ms_;
  }

 private:
  using group = std::vector<read_handler>;

  mutable std::mutex mutex_;
  group gathered_;
  linearizable_reads reads_;
  std::vector<std::pair<group, std::optional<rejection>>> ended_;
  std::uint64_t applied_ = 0;
  std::int64_t current_at_ms_ = -1;
};

}  // namespace crema::cluster
