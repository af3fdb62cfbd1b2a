// Linearizable reads, which must see every change acknowledged before they arrived. Many reads share one request to the leader. A leader
// with a lease needs no request (leader_lease).
//
// A replica may lag, and a leader may have been replaced without knowing. So a majority confirms the index that a read must see (Raft's
// ReadIndex), and the read proceeds once that index is applied locally. The request layer repeats a lost request.
//
// Threads: one at a time. `now` is steady.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <crema/result.hpp>

#include "actors/network/requests/request_handle.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

/// Gets nullopt if the read may proceed, else why the state may be stale. Must not block or throw: it may run on the transport thread.
using read_handler = std::function<void(std::optional<rejection>)>;

/// Requests a read index from the leader. The response goes to answer() with this number, but not before the function has returned.
using read_index_asker = std::function<actors::request_handle(std::uint64_t number)>;

class linearizable_reads {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `seed`: random, so that Raft's answer to a question from before a restart matches nothing.
  linearizable_reads(std::uint64_t seed, read_index_asker ask) : ask_(std::move(ask)), number_(seed) {}

  void add(read_handler go, time now) { new_.push_back({std::move(go), now}); }

  /// `applied`: the local applied index.
  void advance(std::uint64_t applied, time now) {
    std::erase_if(known_, [&](known& k) {
      if (k.index > applied) {
        expire_overdue(k.reads, now, "This node's replica is behind the leader, so its data is stale.");
        return k.reads.empty();
      }
      for (auto& r : k.reads) r.go(std::nullopt);
      return true;
    });
    expire_overdue(new_, now);
    expire_overdue(asked_, now);
    if (!asked_.empty()) return;  // newer reads are for the next question
    asked_ = std::exchange(new_, {});
    question_ = asked_.empty() ? actors::request_handle() : ask_(++number_);
  }
  void answer(std::uint64_t number, std::uint64_t index) {
    if (number == number_ && !asked_.empty()) known_.push_back({index, std::exchange(asked_, {})});
  }
  /// Call it for as long as a leader is expected back. No read expires until that leader has had a moment to answer.
  void postpone_expiry(time now) {
    for (auto* const some : {&new_, &asked_})
      for (auto& r : *some) r.since = std::max(r.since, now - wait_max + actors::answer_after_restart_within);
  }
  bool waiting() const noexcept { return !new_.empty() || !asked_.empty() || !known_.empty(); }

 private:
  static constexpr std::chrono::milliseconds wait_max{3000};
  struct read {
    read_handler go;
    time since;
  };
  struct known {
    std::uint64_t index = 0;
    std::vector<read> reads;
  };
  static void expire_overdue(std::vector<read>& some, time now,
                             const char* why = "A majority of the nodes cannot be reached, so this node's data may be stale.") {
    std::erase_if(some, [&](read& r) {
      if (now - r.since < wait_max) return false;
      r.go(rejection::overloaded(why));
      return true;
    });
  }

  read_index_asker ask_;
  std::vector<read> new_, asked_;
  std::vector<known> known_;
  std::uint64_t number_;
  actors::request_handle question_;  // for `asked_`
};

/// Thread-safe linearizable_reads, so that reads need not wait for the replica's thread. The thread with the reads sends the request, and
/// the thread that receives the response resumes them. No handler runs under the lock.
class shared_reads {
 public:
  /// `ask` is called under the lock.
  shared_reads(std::uint64_t seed, read_index_asker ask) : reads_(seed, std::move(ask)) {}

  /// Adds a read to the batch that the next close() ends.
  void gather(read_handler go) {
    const lock_guard lock(mutex_);
    gathered_.push_back(std::move(go));
  }
  /// Ends the batch; its reads share one request. `now_ms`: on the clock of current_at_ms().
  void close(linearizable_reads::time now, std::int64_t now_ms) {
    const lock_guard lock(mutex_);
    if (gathered_.empty()) return;
    const auto end = [this, now_ms, all = std::make_shared<group>(std::exchange(gathered_, {}))](std::optional<rejection> why)
                         REQUIRES(mutex_) {
                           if (!why) current_at_ms_ = std::max(current_at_ms_, now_ms);
                           ended_.emplace_back(std::move(*all), std::move(why));
                         };
    reads_.add(end, now);
  }
  void answer(std::uint64_t number, std::uint64_t index) {
    const lock_guard lock(mutex_);
    reads_.answer(number, index);
  }
  void postpone_expiry(linearizable_reads::time now) {
    const lock_guard lock(mutex_);
    reads_.postpone_expiry(now);
  }
  /// `applied`: the applied index, or nullopt if unchanged.
  void advance(linearizable_reads::time now, std::optional<std::uint64_t> applied = {}) {
    unique_lock lock(mutex_);
    applied_ = applied.value_or(applied_);
    reads_.advance(applied_, now);
    const auto ended = std::exchange(ended_, {});
    lock.unlock();
    for (const auto& [all, why] : ended)
      for (const auto& go : all) go(why);
  }

  /// Before an empty state takes the place of the present one.
  void forget_state() {
    const lock_guard lock(mutex_);
    applied_ = 0;
    current_at_ms_ = -1;
  }
  /// The last time at which the state was known to have all acknowledged changes; -1 if never.
  std::int64_t current_at_ms() const {
    const lock_guard lock(mutex_);
    return current_at_ms_;
  }

 private:
  using group = std::vector<read_handler>;

  mutable mutex mutex_;
  group gathered_ GUARDED_BY(mutex_);
  linearizable_reads reads_ GUARDED_BY(mutex_);
  std::vector<std::pair<group, std::optional<rejection>>> ended_ GUARDED_BY(mutex_);
  std::uint64_t applied_ GUARDED_BY(mutex_) = 0;
  std::int64_t current_at_ms_ GUARDED_BY(mutex_) = -1;
};

}  // namespace crema::cluster
