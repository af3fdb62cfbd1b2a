// Brings messages to their receivers, and answers to who waits for them. Counts what is under way.
//
// Called by every actor and by the front door, on any thread. A delivery ends in exactly one way: refused, replied to or acknowledged.
// No answer leaves the node before what it rests on is durable: a request's answer waits here for that place in the journal, a reply
// takes the place along.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "actors/runtime/message.hpp"
#include "base/telemetry/metrics.hpp"

namespace crema::actors {

struct committed_batch;

class message_dispatcher {
 public:
  explicit message_dispatcher(services& shared);

  // ---- sending
  /// To the partition of its receiver, or refused where that is not running; by a detour where a link has a fault.
  void deliver(delivery_ptr d);
  /// An ask or an undo: through the bulkhead of its receiver, so that what undoes an ask arrives before the same ask comes again.
  void deliver_by_bulkhead(delivery_ptr d);
  /// As deliver(), past all faults.
  void hand_over(delivery_ptr d);
  /// A durable message whose record was appended: to whoever handles it.
  void dispatch(const storage::stored_message& m);
  /// Takes back a step that will not be confirmed.
  void undo(const storage::outbox_ref& ref, const storage::hold& step);
  delivery_ptr delivery_of(const storage::stored_message& m);
  delivery_ptr delivery_of(const storage::outbox_ref& ref, const storage::hold& step);

  // ---- ending a delivery
  void refuse(delivery& d, rejection why);
  void reply(delivery& d, value answer, std::shared_ptr<hold_ticket> ticket = {});
  void acknowledge(delivery& d) noexcept;
  /// Nobody handled it: it comes again, or is refused (its destructor calls this).
  void deliver_again(delivery&& d);

  /// What waits for a lane that did not run, or whose receivers died too fast. It asks when it starts, and now and then.
  std::vector<delivery_ptr> unpark(storage::lane where);

  // ---- what waits
  /// The first context without room in its outbox (runtime.outboxMax) that `m`, or what may follow from it, would add to.
  const context_declaration* without_room(const storage::stored_message& m) const noexcept;
  bool has_room(std::uint16_t context) const noexcept;
  /// Once, at the start: counts what an earlier run has left in the outbox and the timers.
  void count_stored();
  /// These are on disk now: what they consumed waits no longer. The journal's.
  void count_consumed(const committed_batch& done) noexcept;
  /// The consumption of a compensating message is appended.
  void compensated(const storage::outbox_ref& ref);
  /// Compensating messages under way.
  std::int64_t compensations() const noexcept { return compensations_.load(); }

 private:
  bool struck_on_its_way(delivery_ptr& d);
  void park(delivery_ptr d);
  void refuse_when_durable(delivery& d, rejection why);
  bool stopping() const noexcept;
  void count_compensation(const storage::outbox_ref& ref, const storage::address& to, const value& command);

  services& shared_;
  std::vector<std::vector<std::uint16_t>> fed_by_;  // by context: whose outboxes its events may add to, and theirs, and so on
  std::atomic<std::int64_t> compensations_{0};
  std::mutex parked_mutex_;
  std::map<storage::lane, std::vector<delivery_ptr>> parked_;
  telemetry::counter undone_steps_;
};

}  // namespace crema::actors
