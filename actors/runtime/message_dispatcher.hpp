// The messages between the actors of one node: what they are, and where they go. The dispatcher, at the end, brings them to their
// receivers. It and its directory exist once a node, and are thread-safe.
//
// Nothing is ever silently lost: a delivery that its receiver dropped comes back to its supervisor, an ask that nobody answered answers
// "failed", a partner's step that no record confirmed undoes itself. The destructors see to that, so any actor may be killed at any moment.
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "base/telemetry/metrics.hpp"
#include "core/completion.hpp"
#include "core/ports/front_door.hpp"
#include "storage/journal/record.hpp"

namespace crema::actors {

struct committed_batch;
struct services;

enum class delivery_kind : std::uint8_t {
  request,  ///< from the front door: answered through on_answer
  ask,      ///< from another aggregate's chain: answered to reply_to
  message,  ///< durable: consumed by the receiver's record
  undo,     ///< durable: takes back a step that an asker did not confirm
};

struct delivery {
  delivery(services& node, delivery_kind is) : shared(&node), kind(is) {}
  delivery(delivery&&) = default;
  delivery& operator=(delivery&&) = default;
  ~delivery();  ///< unless acknowledged, goes back to the receiver's supervisor

  services* shared;
  delivery_kind kind;
  completion progress = completion::not_done;  ///< unknown once its step is appended: only the journal can tell more
  bool acknowledged = false;                   ///< handled, refused or consumed
  std::uint8_t returns = 0;                    ///< how often it came back unhandled
  std::uint32_t attempts = 0;                  ///< how often its handler failed
  std::uint64_t epoch = 0;                     ///< in which its partition took it on; 0: not yet
  storage::address to, from;
  value payload;  ///< undo: empty where there is nothing but the hold to consume
  std::uint64_t causation = 0;
  storage::address correlation;
  trace_context trace;
  bool compensating = false;
  std::int64_t deadline_ms = 0;  ///< steady; 0: none
  std::int64_t sent_us = 0;      ///< steady
  std::uint64_t depends_on = 0;  ///< the last record that whatever is answered to it depends on: no answer leaves before that is durable
  bool may_come_twice = false;   ///< it came over a link that repeats: its receiver looks whether it was here before

  // request
  bool creates = false;
  std::optional<std::uint64_t> expected_version;
  as_read read_only;
  std::optional<idempotency_key> idempotency;
  answer_handler on_answer;
  std::uint64_t replays = 0;  ///< the dead letter that its record takes away; 0: none
  // ask
  std::uint64_t ask = 0;
  caf::actor reply_to;
  value undo_command;
  // message, undo
  storage::outbox_ref ref;
};
using delivery_ptr = std::shared_ptr<delivery>;
/// Of a command, for spans and logs. An undo may have none.
inline std::string_view command_name(const value& command) noexcept { return command ? command.type().name : std::string_view("undo"); }
/// Deliveries, stored messages and records say in the same way which conversation they continue.
template <class To, class From>
void copy_origin(To& to, const From& from) {
  to.causation = from.causation;
  to.correlation = from.correlation;
  to.trace = from.trace;
}
/// All that a delivery and a stored message have in common, but their place in the outbox.
template <class To, class From>
void copy_message(To& copy, const From& original) {
  copy.to = original.to;
  copy.from = original.from;
  copy.payload = original.payload;
  copy.compensating = original.compensating;
  copy_origin(copy, original);
}
/// Durable: whatever befalls its handler, it comes again until it is consumed. For any other delivery somebody awaits an answer.
inline bool must_arrive(const delivery& d) noexcept { return d.kind == delivery_kind::message || d.kind == delivery_kind::undo; }
/// The rules' own "no" is an answer like another; these say that something is out of order.
constexpr bool is_trouble(rejection_kind k) noexcept {
  return k == rejection_kind::failed || k == rejection_kind::timed_out || k == rejection_kind::stopped || k == rejection_kind::overloaded;
}

using stored_message_ptr = std::shared_ptr<const storage::stored_message>;

/// A partner's step that waits for its asker's record. Confirmed, its messages become the asker's to send; destroyed without,
/// it is undone.
class hold_ticket {
 public:
  /// `step` was appended, and holds.
  hold_ticket(services& shared, std::shared_ptr<const storage::journal_record> step) : shared_(shared), step_(std::move(step)) {}
  hold_ticket(const hold_ticket&) = delete;
  hold_ticket& operator=(const hold_ticket&) = delete;
  ~hold_ticket();

  storage::outbox_ref ref() const noexcept { return step_->hold_ref(); }
  const std::vector<storage::stored_message>& messages() const noexcept { return step_->held->messages; }
  /// The asker's record is appended.
  void confirm();

 private:
  services& shared_;
  std::shared_ptr<const storage::journal_record> step_;
  bool confirmed_ = false;
};

struct ask_reply {
  std::uint64_t ask = 0;
  std::optional<rejection> refused = {};
  value answer = {};
  std::uint64_t depends_on = 0;              ///< as a delivery's
  std::shared_ptr<hold_ticket> ticket = {};  ///< null where the partner recorded nothing
};
using ask_reply_ptr = std::shared_ptr<ask_reply>;
inline void send_reply(const caf::actor& to, ask_reply&& reply) { send_to(to, std::make_shared<ask_reply>(std::move(reply))); }

/// To the relay of a lane that leaves for another shard: a message was recorded.
struct more_leaves {};

/// For the fault keeper: a delivery by a link that has a fault. While `watch` lives, others take the detour as well.
struct detoured {
  delivery_ptr what;
  std::shared_ptr<void> watch;
};
/// To it: a fault was added or removed.
struct faults_changed {};

/// A value that any thread may read or replace.
template <class T>
class synchronized {
 public:
  T get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  void set(T next) {
    const std::lock_guard lock(mutex_);
    value_ = std::move(next);
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

/// One receiver, if there is one now.
using handle_slot = synchronized<caf::actor>;

/// Which actor takes the messages of each lane now. A stopped context has none.
class directory {
 public:
  directory(std::size_t contexts, std::uint16_t partitions, shard_id shards)
      : partitions_per_context_(partitions),
        shards_(shards),
        partitions_(contexts * partitions),
        bulkheads_(contexts),
        notifiers_(contexts),
        relays_(contexts * shards) {}

  handle_slot& partition(storage::lane where) { return partitions_[where.context * partitions_per_context_ + where.partition]; }
  handle_slot& bulkhead(std::uint16_t context) { return bulkheads_[context]; }
  handle_slot& notifier(std::uint16_t context) { return notifiers_[context]; }
  handle_slot& relay(storage::lane where) { return relays_[where.context * shards_ + *storage::leaves_for(where)]; }
  handle_slot timers, fault_keeper, arrivals;

  void clear() {
    for (auto* all : {&partitions_, &bulkheads_, &notifiers_, &relays_})
      for (auto& slot : *all) slot.set({});
    for (auto* slot : {&timers, &fault_keeper, &arrivals}) slot->set({});
  }

 private:
  const std::size_t partitions_per_context_, shards_;
  std::vector<handle_slot> partitions_, bulkheads_, notifiers_, relays_;
};

/// Called by every actor and by the node. A delivery ends in exactly one way: refused, replied to or acknowledged. No answer leaves the
/// node before the records that it depends on are durable: a request's answer waits here for them, a reply takes their place in the log
/// along.
class message_dispatcher {
 public:
  explicit message_dispatcher(services& shared);

  /// To the partition of its receiver, or refused where that is not running; by a detour where a link has a fault.
  void deliver(delivery_ptr d);
  /// The same, past all faults.
  void hand_over(delivery_ptr d);
  /// A durable message whose record was appended: to the actor that handles it.
  void dispatch(const storage::stored_message& m);
  /// Takes back a step that will not be confirmed.
  void undo(const storage::outbox_ref& ref, const storage::hold& step);
  delivery_ptr delivery_of(const storage::stored_message& m);
  delivery_ptr delivery_of(const storage::outbox_ref& ref, const storage::hold& step);

  void refuse(delivery& d, rejection why);
  void reply(delivery& d, value answer, std::shared_ptr<hold_ticket> ticket = {});
  void acknowledge(delivery& d) noexcept;
  /// Nobody handled it: it comes again, or is refused (its destructor calls this).
  void deliver_again(delivery&& d);

  /// What waits for a lane that did not run, or whose receivers died too fast. It asks when it starts, and now and then.
  std::vector<delivery_ptr> unpark(storage::lane where);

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
