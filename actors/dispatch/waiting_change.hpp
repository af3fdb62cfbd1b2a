// An operator's request to retry or drop waiting messages. Only the actor that holds a message knows whether the message is being handled,
// so that actor makes the change. It is the partition supervisor or the call dispatcher of the message's outbox queue, or the context
// supervisor if the context is stopped.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "actors/dispatch/delivery.hpp"
#include "core/queries/backlog.hpp"

namespace crema::actors {

/// All selected messages of one outbox queue are sent in one waiting_change. If they were sent one by one, dropping a message would let the
/// next message be delivered before it could be dropped too.
struct waiting_change {
  struct entry {
    stored_message_ptr message;
    /// Receives the outcome for this message. It is called at most once, on any thread. If it is never called, the outcome is unknown.
    std::function<void(std::optional<rejection>)> done;
  };
  std::uint16_t context = 0;
  backlog_action action = backlog_action::retry;
  std::map<storage::outbox_ref, entry> entries;

  void skip_all(const rejection& why) const {
    for (const auto& [ref, e] : entries) e.done(why);
  }
};

inline rejection no_longer_waiting() {
  return rejection::not_found("This message is no longer waiting: it has already been handled or dropped.");
}
inline rejection not_backing_off() { return rejection::conflict("This message is not waiting for a retry, so there is nothing to retry."); }
inline rejection context_in_transition() {
  return rejection::conflict("The context of this message is starting or stopping. Try again in a moment.");
}

}  // namespace crema::actors
