// An operator's retry or drop of waiting messages. Only the actor that holds a message knows that it is not being handled, so that actor
// makes the change: the partition or call dispatcher of its lane, or the supervisor of a stopped context.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "actors/dispatch/delivery.hpp"
#include "core/queries/backlog.hpp"

namespace crema::actors {

/// All entries of a lane arrive together. Otherwise, dropping one would release the next before it is dropped, too.
struct waiting_change {
  struct entry {
    stored_message_ptr message;
    std::function<void(std::optional<rejection>)> done;  ///< called at most once, on any thread; if never, the outcome is unknown
  };
  std::uint16_t context = 0;
  backlog_action action = backlog_action::retry;
  std::map<storage::outbox_ref, entry> entries;

  void skip_all(const rejection& why) const {
    for (const auto& [ref, e] : entries) e.done(why);
  }
};

inline rejection no_longer_waiting() { return rejection::not_found("It is no longer waiting."); }
inline rejection not_backing_off() { return rejection::conflict("It is not waiting for a retry."); }
inline rejection context_in_transition() { return rejection::conflict("Its context is starting or stopping; try again."); }

}  // namespace crema::actors
