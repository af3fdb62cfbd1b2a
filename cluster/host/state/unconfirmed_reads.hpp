// Delays the reads of a shard until the other shards have confirmed that its data are current (actors/network/partner_shards.hpp). Raft
// alone cannot detect outdated data: if the disks of a majority were all reverted to an older state, those replicas still agree with each
// other.
//
// Thread-safe. No read handler runs while the mutex is held.
#pragma once

#include <atomic>
#include <chrono>
#include <utility>
#include <vector>

#include "cluster/host/state/linearizable_reads.hpp"

namespace crema::cluster {

class unconfirmed_reads {
 public:
  using time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds wait_max{3};

  explicit unconfirmed_reads(bool is_confirmed) : is_confirmed_(is_confirmed) {}

  bool is_confirmed() const noexcept { return is_confirmed_; }
  /// Records that the other shards have confirmed this shard's data as current. This holds until the process ends. The next advance()
  /// resumes the waiting reads.
  void confirm() noexcept { is_confirmed_ = true; }

  /// Calls `resume` at once if the shard's data are confirmed as current. Otherwise the read waits, for at most `wait_max`.
  void add(read_handler resume, time now) {
    unique_lock lock(mutex_);
    if (!is_confirmed_) return waiting_.push_back({std::move(resume), now});
    lock.unlock();
    resume(std::nullopt);
  }

  /// Resumes the waiting reads if the shard's data are confirmed as current, and otherwise rejects the reads that are overdue.
  void advance(time now) {
    unique_lock lock(mutex_);
    const bool may_read = is_confirmed_;
    std::vector<read> ended;
    for (auto& r : std::exchange(waiting_, {})) (may_read || now - r.since >= wait_max ? ended : waiting_).push_back(std::move(r));
    lock.unlock();
    for (const auto& r : ended)
      r.resume(
          may_read
              ? std::nullopt
              : std::optional(rejection::overloaded(
                    "The other shards have not yet confirmed that this shard's data is current, so it cannot be read yet; try again.")));
  }

 private:
  struct read {
    read_handler resume;
    time since;
  };

  std::atomic<bool> is_confirmed_;
  mutex mutex_;
  std::vector<read> waiting_ GUARDED_BY(mutex_);
};

}  // namespace crema::cluster
