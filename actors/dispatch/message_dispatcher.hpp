// Routes messages between the actors of a node. One per node; thread-safe.
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/delivery.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/failed_attempts.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/named_timers.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/dispatch/waiting_change.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

struct ask_reply {
  std::uint64_t ask = 0;
  std::optional<rejection> refused = {};
  value answer = {};
  std::uint64_t depends_on = 0;                  ///< see delivery::depends_on
  bool marked = false;                           ///< see delivery::marked
  std::vector<storage::record_ref> causes = {};  ///< see delivery::causes
  bool uses_stored_data = false;                 ///< see delivery::uses_stored_data
};
using ask_reply_ptr = std::shared_ptr<ask_reply>;
inline void send_reply(const caf::actor& to, ask_reply&& reply) { send_to(to, std::make_shared<ask_reply>(std::move(reply))); }

/// To the `reply_to` of an ask: it waits for another chain, so its receiver is not at work on it.
struct ask_waits {
  std::uint64_t ask = 0;
};

/// The rejection by a context that is stopped or starting.
rejection not_running(const context_declaration& context, const context_status& status);

/// To the relay of a lane that leaves for another shard: a message was recorded.
struct relay_wakeup {
  std::uint64_t sequence = 0;
};
/// To the sweeper of a context: a sweep was recorded.
struct sweeper_wakeup {};

/// For the fault keeper: a delivery on a route that has a fault. While `watch` lives, others take the detour as well.
struct intercepted_delivery {
  delivery_ptr what;
  std::shared_ptr<void> watch;
};
/// To the fault keeper: a fault was added or removed.
struct faults_changed {};

struct message_dispatcher_dependencies : shard_dependencies {
  fault_registry& faults;
  span_recorder& spans;
  const locator& locations;
  std::vector<context_status>& contexts;
  failed_attempts& failed;
  const std::atomic<bool>& closing;
  actors::directory& directory;
};

/// Called by every actor and by the node. A delivery ends in exactly one way: refused, replied to or acknowledged. No answer leaves the
/// node before the records that it depends on are durable: a request's answer waits here for them, a reply carries their log position.
class message_dispatcher {
 public:
  explicit message_dispatcher(const message_dispatcher_dependencies& shared);

  /// Delivers to the receiver's partition, or rejects if it is not running. Takes the detour if a route has a fault.
  void deliver(delivery_ptr d);
  /// Like deliver(), bypassing fault injection.
  void hand_over(delivery_ptr d);
  /// Sends a durable message, whose record was appended, to the actor that handles it.
  void dispatch(const storage::stored_message& m);
  /// The same for all messages of a record. Calls go first: the other messages may cause calls to the same receiver, which
  /// must reach the call dispatcher later.
  void dispatch_all(const storage::journal_record& r) {
    for (const bool calls : {true, false})
      for (const auto& m : r.messages)
        if (m.ref.is_call() == calls) dispatch(m);
  }
  delivery_ptr delivery_of(const storage::stored_message& m);

  void refuse(delivery& d, rejection why);
  void reply(delivery& d, value answer);
  void acknowledge(delivery& d) noexcept;
  /// Turns a waiting message into a dead letter, and answers the operator. The caller guarantees that nothing else consumes the message.
  /// Returns false if it was not dropped.
  bool drop(const waiting_change::entry& e, timestamp at, std::optional<fence> guard);
  /// Redelivers or rejects an unhandled delivery. Called by its destructor.
  void redeliver(delivery&& d);

  /// Returns the deliveries parked because the lane's receivers kept dying. Lanes call it at startup and periodically.
  std::vector<delivery_ptr> unpark(storage::lane where);
  named_timers& timer_names() noexcept { return timer_names_; }

  /// The first context with a full outbox (runtime.outboxMax) that `m` or its consequences would add to.
  const context_declaration* without_capacity(const storage::stored_message& m) const noexcept;
  /// Why a request may not make this call now, if the call fails fast.
  std::optional<rejection> rejection_of_call(const storage::stored_message& m) const;
  bool has_capacity(std::uint16_t context) const noexcept;
  /// Once, at the start: counts what an earlier run has left in the outbox and the timers.
  void count_stored();
  /// Called by the journal after a commit. Subtracts the messages that the batch consumed.
  void count_consumed(const committed_batch& done) noexcept;
  bool is_closing() const noexcept { return shared_.closing; }

 private:
  bool intercept_in_transit(delivery_ptr& d);
  void reject_when_durable(delivery& d, rejection why);
  std::atomic<std::int64_t>& waiting_in(storage::lane where) const noexcept { return shared_.contexts[where.context].waiting_in(where); }
  bool stopping() const noexcept;

  const message_dispatcher_dependencies shared_;
  std::vector<std::vector<std::uint16_t>> fed_by_;  // by context: the outboxes that its events may add to, transitively
  named_timers timer_names_{shared_.journal, shared_.contexts, shared_.directory};
  mutex parked_mutex_;
  std::map<storage::lane, std::vector<delivery_ptr>> parked_ GUARDED_BY(parked_mutex_);
};

}  // namespace crema::actors
