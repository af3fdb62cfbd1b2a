// Supplies the new calls of one outbox queue in order, and each call only once its record is durable. It owns the calls that have arrived
// but have no slot yet, and bounds their number: the calls beyond the limit are read from the outbox later (actors/dispatch/inbox.hpp).
//
// Only the call dispatcher's actor uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "actors/calls/call_queue.hpp"
#include "actors/dispatch/delivery.hpp"
#include "actors/dispatch/inbox.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

class call_inbox {
 public:
  // The journal sends these messages to the owner, which must pass them to on().
  struct barrier_passed {};
  struct record_durable {};

  /// If `is_urgent`, the journal is asked to commit at once when the next call is not durable yet, since a customer may be waiting.
  /// Otherwise the commit may be deferred.
  call_inbox(const shard_dependencies& shard, fence guard, caf::event_based_actor* owner, bool is_urgent)
      : shard_(shard), guard_(guard), owner_(owner), is_urgent_(is_urgent), inbox_(guard.where) {}

  /// Begins to read the outbox.
  void open();
  void on(barrier_passed) noexcept { inbox_.barrier_passed(shard_.journal.durable() - 1); }
  void on(record_durable) noexcept { waits_for_disk_ = false; }

  /// Adds a call that has just been recorded. Returns false if the call is not in line yet, because older calls must be read first.
  bool receive(const stored_message_ptr& m);
  /// Reads further calls from the outbox if there is room for them. Skips the calls that have already entered `known`.
  void resume_reading(const call_queue& known);
  /// Returns the next call, or null if no call is waiting or the next call is not durable yet.
  stored_message_ptr take();
  /// Reads one call from the outbox. Returns null if the call has left the outbox.
  stored_message_ptr read_again(const storage::outbox_ref& ref) const;
  void clear();

  /// The number of calls that are in line.
  std::size_t size() const noexcept { return waiting_.size(); }
  /// Whether the line is empty although the outbox has not been read to its end.
  bool needs_reading() const noexcept { return inbox_.state() == inbox::phase::reading && waiting_.empty(); }
  bool awaits_barrier() const noexcept { return inbox_.state() == inbox::phase::needs_barrier; }

 private:
  void pass_barrier() { shard_.journal.after_durable(owner_, barrier_passed{}, guard_); }
  void wait_for_disk(std::uint64_t sequence);

  const shard_dependencies shard_;
  const fence guard_;
  caf::event_based_actor* const owner_;
  const bool is_urgent_;
  inbox inbox_;
  std::deque<stored_message_ptr> stash_;    // received, and set aside until the outbox has been read
  std::deque<stored_message_ptr> waiting_;  // received, and next in line
  bool waits_for_disk_ = false;
};

}  // namespace crema::actors
