// The commands that wait for one aggregate, oldest first. A transaction keeps its age when it runs again, so no command starves.
//
// A command passes an older waiter unless it would make that waiter wait longer: see holds_back(). Durable messages never pass each other.
// Used only by the aggregate's entity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <vector>

#include "actors/transactions/chain.hpp"
#include "actors/transactions/locks/lock_rules.hpp"

namespace crema::actors {

/// Why an attempt to decide a command could not go on.
struct blocked_attempt {
  lock_request request;
  blocker_list blockers;
  bool may_overlap = false;
};

struct lock_waiter {
  delivery_ptr command;
  chain_ptr transaction = {};  ///< null: it has begun none
  chain_age age = {};
  std::int64_t deadline_ms = 0;  ///< steady clock; 0: none
  bool is_decision = false;      ///< it is the aggregate's open decision, which has its step. So it goes before all others
  blocked_attempt attempt = {};  ///< the last one. Without blockers, there has been none
  bool has_waited = false;       ///< for the entity, which reports a wait once

  // Set by the queue
  bool has_met_readers = false, waits_for_silent_shard = false;
  std::shared_ptr<lock_wait> wait = {};

  /// Whether a younger command of this transaction, which may be null, must wait behind it.
  bool holds_back(const chain* other, lock_mode mode) const;
};

class wait_queue {
 public:
  /// The entity's part. Each function may put_back() a command.
  struct server {
    std::function<bool()> is_ready;
    std::function<bool(lock_waiter&)> try_now;  ///< returns false, and sets `attempt`, if the command must still wait
    std::function<void(lock_waiter&, lock_reason)> abort;
  };

  bool empty() const noexcept { return waiters_.empty(); }
  /// Without the open decision.
  std::size_t size() const noexcept { return waiters_.size() + later_messages_.size() - (has_decision() ? 1 : 0); }
  /// Of the asks; null if there is none.
  chain_ptr oldest_transaction() const;
  /// The waiter that holds back a command, or null. `age`: nullopt for a command that has not waited yet.
  const lock_waiter* waiter_before(const chain* transaction, std::optional<chain_age> age, lock_mode mode) const;

  /// Whether a new durable message must go to add_later_message(), without an attempt.
  bool has_message() const noexcept { return has_message_; }
  void add_later_message(lock_waiter message) { later_messages_.push_back(std::move(message)); }
  /// For a command whose attempt was blocked. Returns false, and leaves `waiter`, if it could not run before its deadline.
  bool add(lock_waiter& waiter, std::int64_t now_ms);
  /// For a command whose turn had come. The next serve() tries it.
  void put_back(lock_waiter waiter);
  void remove_decision();
  /// Tries each command that no waiter holds back, and aborts those that rule_on() aborts. Returns false if `by` was not ready for all.
  bool serve(const server& by, std::int64_t now_ms);
  /// For transaction_manager::await().
  std::vector<changed_wait> take_changed_waits();

 private:
  using position = std::list<lock_waiter>::iterator;

  /// The time between two commands that leave the queue to run.
  class turn_length {
   public:
    void note_turn(std::int64_t now_ms);
    /// The recent mean without the longest turn: one slow holder must not turn away the quick commands behind it. 0 if it is not known.
    std::int64_t expected_ms() const;

   private:
    static constexpr std::size_t remembered = 8;
    std::deque<std::int64_t> turns_ms_;
    std::optional<std::int64_t> last_turn_ms_;
  };

  bool has_decision() const noexcept { return !waiters_.empty() && waiters_.front().is_decision; }
  position place_of(const lock_waiter& waiter);
  void insert(position before, lock_waiter waiter);
  void note_blockers(lock_waiter& waiter);

  std::list<lock_waiter> waiters_;
  std::list<lock_waiter> later_messages_;                                   // apart from the others, because their number has no limit
  bool has_message_ = false;                                                // among waiters_
  std::optional<position> tried_before_;                                    // while serve() tries a command: the waiter behind it
  std::vector<std::pair<std::weak_ptr<lock_wait>, blocker_list>> changed_;  // a wait may end before it is taken
  turn_length turns_;
};

}  // namespace crema::actors
