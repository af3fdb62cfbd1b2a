// Linearizable reads, which must see every change acknowledged before they arrived. Many reads share one request to the leader. A leader
// with a lease needs no request (leader_lease).
//
// A replica may lag, and a leader may have been replaced without knowing. So a majority confirms the index that a read must see (Raft's
// ReadIndex), and the read proceeds once that index is applied locally. The request layer repeats a lost request.
//
// linearizable_reads is not thread-safe, and shared_reads wraps it in a mutex. All times are from a steady clock.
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

/// Called with nullopt if the read may proceed, or else with a rejection that explains why the local state may be stale. It must not block
/// or throw, because it may run on the transport thread.
using read_handler = std::function<void(std::optional<rejection>)>;

/// Requests a read index from the leader. The response must be passed to answer() with the same number, but only after this function has
/// returned.
using read_index_requester = std::function<actors::request_handle(std::uint64_t number)>;

class linearizable_reads {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `seed` is the random start of the request numbers. A late response to a request from before a restart then matches no current request.
  linearizable_reads(std::uint64_t seed, read_index_requester ask) : ask_(std::move(ask)), number_(seed) {}

  void add(read_handler resume, time now) { new_.push_back({std::move(resume), now}); }

  /// Resumes the reads whose read index is applied, rejects the reads that have waited too long, and requests a read index for new reads.
  /// `applied` is the local applied index.
  void advance(std::uint64_t applied, time now) {
    std::erase_if(known_, [&](known& k) {
      if (k.index > applied) {
        expire_overdue(k.reads, now, "This node's replica is behind the leader, so its data is stale. Try again, or use another node.");
        return k.reads.empty();
      }
      for (auto& r : k.reads) r.resume(std::nullopt);
      return true;
    });
    expire_overdue(new_, now);
    expire_overdue(asked_, now);
    if (!asked_.empty()) return;  // only one request is in flight, so newer reads wait for the next request
    asked_ = std::exchange(new_, {});
    request_handle_ = asked_.empty() ? actors::request_handle() : ask_(++number_);
  }
  void answer(std::uint64_t number, std::uint64_t index) {
    if (number == number_ && !asked_.empty()) known_.push_back({index, std::exchange(asked_, {})});
  }
  /// Call it repeatedly while a leader is expected to restart. It extends the deadlines, so that no read expires before the restarted
  /// leader has had time to answer.
  void postpone_expiry(time now) {
    for (auto* const some : {&new_, &asked_})
      for (auto& r : *some) r.since = std::max(r.since, now - wait_max + actors::answer_after_restart_within);
  }
  bool waiting() const noexcept { return !new_.empty() || !asked_.empty() || !known_.empty(); }

 private:
  static constexpr std::chrono::milliseconds wait_max{3000};
  struct read {
    read_handler resume;
    time since;
  };
  /// Reads whose read index is known, and that wait until the local replica has applied it.
  struct known {
    std::uint64_t index = 0;
    std::vector<read> reads;
  };
  static void expire_overdue(std::vector<read>& some, time now,
                             const char* why = "A majority of the nodes cannot be reached, so this node's data may be stale.") {
    std::erase_if(some, [&](read& r) {
      if (now - r.since < wait_max) return false;
      r.resume(rejection::overloaded(why));
      return true;
    });
  }

  read_index_requester ask_;
  std::vector<read> new_, asked_;
  std::vector<known> known_;
  std::uint64_t number_;
  actors::request_handle request_handle_;  // the request in flight, for the reads in `asked_`
};

/// A thread-safe wrapper of linearizable_reads, so that reads need not wait for the replica's thread. The thread that submits the reads
/// sends the request, and the thread that receives the response resumes them. No read handler runs while the mutex is held.
class shared_reads {
 public:
  /// `ask` is called while the mutex is held.
  shared_reads(std::uint64_t seed, read_index_requester ask) : reads_(seed, std::move(ask)) {}

  /// Adds a read to the batch that the next close() ends.
  void gather(read_handler resume) {
    const lock_guard lock(mutex_);
    gathered_.push_back(std::move(resume));
  }
  /// Ends the current batch of reads, which then share one request for a read index. `now_ms` is the current time, on the clock that
  /// current_at_ms() reports.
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
  /// Resumes the reads that may proceed, rejects overdue reads, and requests a read index for new reads. `applied` is the local applied
  /// index, or nullopt if it has not changed.
  void advance(linearizable_reads::time now, std::optional<std::uint64_t> applied = {}) {
    unique_lock lock(mutex_);
    applied_ = applied.value_or(applied_);
    reads_.advance(applied_, now);
    const auto ended = std::exchange(ended_, {});
    lock.unlock();
    for (const auto& [all, why] : ended)
      for (const auto& resume : all) resume(why);
  }

  /// Resets the applied index, and the time at which the state was last known to be current. Call it before the replica's state is replaced
  /// by an empty state.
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
