// Group commit across shards: a node's journals begin their commits together, and the next round begins when those have ended. So each
// round takes one sync and one write to each peer, however many shards take part (docs/adr/0138).
//
// A round waits for a commit only a few times as long as commits usually take, and not at all if that journal's last one was late.
// Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>

#include "core/base/process/event_loop.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

class commit_rounds {
 public:
  static constexpr std::chrono::milliseconds wait_min{2}, wait_max{100};

  /// Both are called under a lock.
  struct journal_port {
    std::function<bool()> has_steps;
    std::function<void()> wake;
  };

 private:
  struct state {
    journal_port journal;
    std::uint64_t round = 0;  // 0: it takes part in none
    process::instant began = {};
    bool is_waiting = false, was_late = false;
  };

 public:
  using member = std::list<state>::iterator;

  member add(journal_port journal);
  void remove(member m);

  /// Whether a round includes this journal. It was woken, and should commit even its deferrable steps.
  bool includes(member m) const;
  /// Returns a time up to `now` if the journal may begin its commit. Otherwise it asks again at that time, or when it is woken.
  process::instant enter(member m, process::instant now);
  /// Its commit has ended, or it has nothing to commit.
  void leave(member m, process::instant now);

 private:
  void stop_awaiting(const state& s) REQUIRES(mutex_);
  process::instant::duration wait_limit() const REQUIRES(mutex_);

  mutable mutex mutex_;
  std::list<state> members_ GUARDED_BY(mutex_);
  std::uint64_t round_ GUARDED_BY(mutex_) = 0;
  std::size_t awaited_ GUARDED_BY(mutex_) = 0;  // commits of this round
  process::instant deadline_ GUARDED_BY(mutex_);
  process::instant::duration usual_ GUARDED_BY(mutex_){0};  // a moving average of the commits' times
};

}  // namespace crema::actors
