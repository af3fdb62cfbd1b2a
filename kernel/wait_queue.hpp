// The queue of commands that wait for one aggregate's lock, oldest first. A transaction keeps its age when it runs again, so no command
// starves.
//
// A command may overtake an older waiter, unless that would make the older waiter wait longer: see lock_waiter::blocks(). Durable messages
// never overtake each other. Not thread-safe: only the aggregate's entity uses the queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <vector>

#include "kernel/lock_rules.hpp"
#include "kernel/transaction.hpp"

namespace crema::kernel {

/// Why an attempt to decide a command was blocked, and by which transactions.
struct blocked_attempt {
  lock_request request;
  blocker_list blockers;
  bool admits_overlap = false;  ///< true if the command would not wait longer for further tentative steps
};

struct lock_waiter {
  std::shared_ptr<void> command;     ///< only the entity knows its type
  bool is_durable = false;           ///< whether the command is a durable message
  transaction_ptr transaction = {};  ///< null if the command has not begun a transaction
  transaction_age age = {};
  std::int64_t deadline_ms = 0;  ///< on the steady clock; 0 if there is no deadline
  /// True if the command has already made asks, and now waits to record its own step. It already holds the aggregate's update lock, so it
  /// goes before all other waiters.
  bool is_decision = false;
  /// The command's last attempt. `attempt.blockers` is null if there has been no attempt yet.
  blocked_attempt attempt = {};
  bool has_waited = false;  ///< set by the entity, so that it reports each wait only once

  // The wait_queue sets the following members.
  bool was_blocked_by_readers = false, waits_for_in_doubt_transaction = false;
  std::shared_ptr<lock_wait> wait = {};

  /// Whether a younger command must wait behind this waiter. `other` is the younger command's transaction, and may be null.
  bool blocks(const kernel::transaction* other, lock_mode mode) const;
};

class wait_queue {
 public:
  /// The callbacks through which serve() uses the entity. Each callback may call requeue().
  struct server {
    std::function<bool()> is_ready;
    std::function<bool(lock_waiter&)> try_now;  ///< returns false, and sets `attempt`, if the command must still wait
    std::function<void(lock_waiter&, lock_reason)> abort;
  };

  bool empty() const noexcept { return waiters_.empty(); }
  /// The number of waiting commands. A command that has already made asks, and only waits to record its own step, is not counted.
  std::size_t size() const noexcept { return waiters_.size() + later_messages_.size() - (has_decision() ? 1 : 0); }
  /// The transaction of the oldest waiting ask, or null if no ask is waiting.
  transaction_ptr oldest_transaction() const;
  /// Returns the waiter behind which a command must wait, or null if there is none. `age` is nullopt for a command that has not waited yet.
  const lock_waiter* waiter_before(const transaction* own, std::optional<transaction_age> age, lock_mode mode) const;

  /// Whether a durable message is waiting. If so, do not try to run a new durable message, but pass it to add_later_message(), so that it
  /// does not overtake the waiting message.
  bool has_message() const noexcept { return has_message_; }
  void add_later_message(lock_waiter message) { later_messages_.push_back(std::move(message)); }
  /// Queues a command whose attempt was blocked. If the command could not run before its deadline, returns false and leaves `waiter` with
  /// the caller.
  bool add(lock_waiter& waiter, std::int64_t now_ms);
  /// Returns a command to the queue after it had already been allowed to run, for example because its transaction must run again. The next
  /// serve() tries the command.
  void requeue(lock_waiter waiter);
  void remove_decision();
  /// Tries to run each command that no earlier waiter blocks, and aborts each command that can no longer run, for example because its
  /// deadline has passed. Returns false if the entity stopped being ready before all commands were tried.
  bool serve(const server& by, std::int64_t now_ms);
  /// Returns the waits that are new or have changed since the last call. The entity passes them to wait_graph::add().
  std::vector<changed_wait> take_changed_waits();

 private:
  using position = std::list<lock_waiter>::iterator;

  /// Estimates the time between two commands that leave the queue to run, from which the queue predicts waiting times.
  class service_time {
   public:
    void note_departure(std::int64_t now_ms);
    /// The mean of the recent intervals, or 0 if it is not known. The longest interval is left out, so that one slow transaction does not
    /// cause the rejection of the quick commands behind it.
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
  // The durable messages behind the first waiting message. They are kept apart from waiters_, because their number is not limited.
  std::list<lock_waiter> later_messages_;
  bool has_message_ = false;  // whether waiters_ contains a durable message
  // While serve() tries a command, the position of the next waiter behind that command.
  std::optional<position> tried_before_;
  // The pointers are weak, because a wait may end before take_changed_waits() is called.
  std::vector<std::pair<std::weak_ptr<lock_wait>, blocker_list>> changed_;
  service_time turns_;
};

}  // namespace crema::kernel
