// Group commit across shards. The journals of a node begin their commits together, in a round, and the next round begins when these commits
// have ended. Each round thus needs one sync and one write to each peer, however many shards take part (ADR 138).
//
// One slow shard must not delay the other shards. A round therefore waits for a commit only a few times as long as commits usually take,
// and does not wait at all for a journal whose previous commit was late. Thread-safe.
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

  /// The callbacks of one journal. Both are called while the mutex of commit_rounds is held.
  struct journal_port {
    std::function<bool()> has_steps;
    std::function<void()> wake;
  };

 private:
  struct state {
    journal_port journal;
    std::uint64_t round = 0;  // the round in which the journal takes part; 0 if there is none
    process::instant began = {};
    bool is_waiting = false, was_late = false;
  };

 public:
  using member = std::list<state>::iterator;

  member add(journal_port journal);
  void remove(member m);

  /// Whether this journal takes part in a round of the group commit. If so, the journal has been woken, and should commit everything that
  /// it has, including the steps that could wait.
  bool includes(member m) const;
  /// Asks for permission to begin a commit. If the returned time is not after `now`, the journal may begin. Otherwise the journal must call
  /// this again at the returned time, or when it is woken.
  process::instant enter(member m, process::instant now);
  /// Call this when the journal's commit has ended, or when the journal finds that it has nothing to commit.
  void leave(member m, process::instant now);

 private:
  void stop_awaiting(const state& s) REQUIRES(mutex_);
  process::instant::duration wait_limit() const REQUIRES(mutex_);

  mutable mutex mutex_;
  std::list<state> members_ GUARDED_BY(mutex_);
  std::uint64_t round_ GUARDED_BY(mutex_) = 0;
  std::size_t awaited_ GUARDED_BY(mutex_) = 0;  // how many commits the current round still waits for
  process::instant deadline_ GUARDED_BY(mutex_);
  process::instant::duration usual_ GUARDED_BY(mutex_){0};  // a moving average of the duration of a commit
};

}  // namespace crema::actors
