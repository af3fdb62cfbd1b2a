// Writes the records that remove ended calls from the outbox. It owns the notifications that were delivered, but that no record has removed
// yet.
//
// Only the call dispatcher's actor uses it. A method returns false if the journal has rejected its record, and the actor must then
// terminate.
#pragma once

#include <vector>

#include "actors/calls/call_attempt.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

class result_recorder {
 public:
  struct dependencies : shard_dependencies {
    record_clock& records;
    const locator& locations;
    message_dispatcher& dispatcher;
    context_status& status;
  };
  /// The journal sends this message to the owner once these notifications have left the outbox. The owner must then call on_consumed().
  struct notifications_consumed {
    std::vector<storage::outbox_ref> refs;
  };

  result_recorder(const dependencies& shared, const context_declaration& context, fence guard, caf::event_based_actor* owner)
      : shared_(shared), context_(context), guard_(guard), owner_(owner) {}

  /// Appends one record that removes the call from the outbox and stores its result. The result is a command to the aggregate that sent the
  /// call. If there is no such command and the call did not succeed, the call becomes a dead letter.
  [[nodiscard]] bool record(const call_attempt& c, call_result v, durable_callback when_durable);
  /// Completes a notification (a message to a person) that has been delivered. No journal record is written for it alone, because no
  /// aggregate waits for its result. If a crash causes a second delivery, the receiver recognizes the duplicate by its id.
  [[nodiscard]] bool acknowledge(const storage::outbox_ref& ref);
  [[nodiscard]] bool on_consumed();

 private:
  bool consume_delivered();

  const dependencies shared_;
  const context_declaration& context_;
  const fence guard_;
  caf::event_based_actor* const owner_;
  std::vector<storage::outbox_ref> delivered_;  // delivered notifications that no record has removed from the outbox yet
  bool consuming_ = false;
};

}  // namespace crema::actors
