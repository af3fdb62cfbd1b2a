// Holds back the reads of a shard until the shard has shown that it is current (recovery/protocol/partner_shards.hpp). Raft cannot tell
// that: a majority whose disks were all reverted agrees with itself.
//
// Thread-safe. No handler runs under the lock.
#pragma once

#include <atomic>
#include <chrono>
#include <utility>
#include <vector>

#include "cluster/host/reads/linearizable_reads.hpp"

namespace crema::cluster {

class unconfirmed_reads {
 public:
  using time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds wait_max{3};

  explicit unconfirmed_reads(bool is_confirmed) : is_confirmed_(is_confirmed) {}

  bool is_confirmed() const noexcept { return is_confirmed_; }
  /// It holds until the process ends. The waiting reads go on with the next advance().
  void confirm() noexcept { is_confirmed_ = true; }

  /// Calls `go` at once if the shard is confirmed.
  void add(read_handler go, time now) {
    unique_lock lock(mutex_);
    if (!is_confirmed_) return waiting_.push_back({std::move(go), now});
    lock.unlock();
    go(std::nullopt);
  }

  /// Resumes the reads if the shard is confirmed, and otherwise rejects those that are overdue.
  void advance(time now) {
    unique_lock lock(mutex_);
    const bool may_read = is_confirmed_;
    std::vector<read> ended;
    for (auto& r : std::exchange(waiting_, {})) (may_read || now - r.since >= wait_max ? ended : waiting_).push_back(std::move(r));
    lock.unlock();
    for (const auto& r : ended)
      r.go(may_read ? std::nullopt
                    : std::optional(rejection::overloaded("The other shards have not yet confirmed that these data are current.")));
  }

 private:
  struct read {
    read_handler go;
    time since;
  };

  std::atomic<bool> is_confirmed_;
  mutex mutex_;
  std::vector<read> waiting_ GUARDED_BY(mutex_);
};

}  // namespace crema::cluster
