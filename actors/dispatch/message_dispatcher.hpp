// Routes requests, asks and durable messages to the actors of a shard, and sends the responses. There is one instance per shard.
// Thread-safe.
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/dispatch/ask_reply.hpp"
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

/// Sent to the `reply_to` actor of an ask when the ask begins to wait for another transaction. The bulkhead then frees the ask's slot.
struct ask_waits {
  std::uint64_t ask = 0;
};

/// The rejection for a command to a context that is stopped or still starting.
rejection not_running(const context_declaration& context, const context_status& status);

/// Tells a relay (the actor that sends messages to another shard) that its outbox queue has a new message.
struct relay_wakeup {
  std::uint64_t sequence = 0;
};
/// Tells a context's fan-out sender that a new fan-out (a command for all aggregates that match a query) has been recorded.
struct fan_out_sender_wakeup {};

/// Carries a delivery to the fault injector while a fault is injected into the messages between two contexts. As long as `watch` exists,
/// later deliveries also go through the fault injector, so they cannot overtake this delivery.
struct intercepted_delivery {
  delivery_ptr what;
  std::shared_ptr<void> watch;
};
/// Tells the fault injector and the supervisors that a fault was added or removed.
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

/// Every actor and the shard itself call the dispatcher. Each delivery ends in exactly one of three ways: it is rejected, replied to or
/// acknowledged. No response leaves the node before the records that it depends on are durable. The response to a request waits for those
/// records, and the reply to an ask carries their position in the journal.
class message_dispatcher {
 public:
  explicit message_dispatcher(const message_dispatcher_dependencies& shared);

  /// Sends a delivery to the receiver's partition, or rejects it if the partition is not running. While a route has an injected fault, the
  /// delivery goes through the fault injector first.
  void deliver(delivery_ptr d);
  /// Sends an ask to the bulkhead of its context, or else delivers it.
  void deliver_ask(delivery_ptr ask);
  /// Like deliver(), bypassing fault injection.
  void hand_over(delivery_ptr d);
  /// Delivers a batch of asks to the entity that is to decide it.
  void deliver_batch(const caf::actor& entity, delivery_ptr d);
  /// Sends a durable message to the actor that handles it. The record that contains the message must have been appended.
  void dispatch(const storage::stored_message& m);
  /// Dispatches all messages of a record. Calls to external services go first. Otherwise another message of the record could cause a later
  /// call to the same service, and that later call could overtake the record's own call.
  void dispatch_all(const storage::journal_record& r) {
    for (const bool calls : {true, false})
      for (const auto& m : r.messages)
        if (m.ref.is_call() == calls) dispatch(m);
  }
  delivery_ptr delivery_of(const storage::stored_message& m);

  void reject(delivery& d, rejection why);
  void reply(delivery& d, value answer);
  /// What the reply to this ask must say about being tentative.
  kernel::tentative_reply tentative_reply_of(const delivery& ask) const {
    const auto token = ask.as<delivery::ask>().token;
    return token != 0 ? kernel::tentative_reply{token, shared_.settings.place.shard, ask.to} : kernel::tentative_reply{};
  }
  void acknowledge(delivery& d) noexcept;
  /// Turns a waiting message into a dead letter at an operator's request, and responds to the operator. The caller must ensure that nothing
  /// else consumes the message. Returns false if the message was not dropped.
  bool drop(const waiting_change::entry& e, timestamp at, std::optional<fence> guard);
  /// Redelivers or rejects a delivery that was not handled. The delivery's destructor calls this.
  void redeliver(delivery&& d);

  /// Returns the deliveries of this outbox queue that were parked (set aside) because their receivers kept terminating. The actor that
  /// reads the queue calls this when it starts, and periodically afterwards.
  std::vector<delivery_ptr> unpark(storage::outbox_queue where);
  named_timers& timer_names() noexcept { return timer_names_; }

  /// Returns the first context with a full outbox (runtime.outboxMax) that would receive `m`, or a message that `m` may cause. Returns null
  /// if all of these outboxes have room.
  const context_declaration* without_capacity(const storage::stored_message& m) const noexcept;
  /// Returns a rejection if `m` is a call that is declared with fails_fast(), and its external service cannot accept calls now. The request
  /// that would make the call gets this rejection.
  std::optional<rejection> rejection_of_call(const storage::stored_message& m) const;
  bool has_capacity(std::uint16_t context) const noexcept;
  /// Counts the messages and timers that are already stored. Call this once, when the shard starts.
  void count_stored();
  /// Called by the journal after a commit. Subtracts the messages that the commit has consumed from the counts of waiting messages.
  void count_consumed(const committed_batch& done) noexcept;
  bool is_closing() const noexcept { return shared_.closing; }
  /// Whether messages get seeds. Seeds only matter to external services, so a system that uses none saves their bytes.
  bool uses_seeds() const noexcept { return uses_seeds_; }
  /// Returns a random seed for a conversation that begins at this time, or none unless uses_seeds().
  storage::step_seed new_seed(timestamp at) const;

 private:
  void note_sent(delivery& d);
  bool intercept_in_transit(delivery_ptr& d);
  void reject_when_durable(delivery& d, rejection why);
  std::atomic<std::int64_t>& waiting_in(storage::outbox_queue where) const noexcept {
    return shared_.contexts[where.context].waiting_in(where);
  }
  bool stopping() const noexcept;

  const message_dispatcher_dependencies shared_;
  const bool uses_seeds_;
  // For each context, the contexts to which its events may send messages, directly or through other contexts.
  std::vector<std::vector<std::uint16_t>> downstream_contexts_;
  named_timers timer_names_{shared_.journal, shared_.contexts, shared_.directory};
  mutex parked_mutex_;
  std::map<storage::outbox_queue, std::vector<delivery_ptr>> parked_ GUARDED_BY(parked_mutex_);
};

}  // namespace crema::actors
