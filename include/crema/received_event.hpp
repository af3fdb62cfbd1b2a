#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <crema/principal.hpp>
#include <crema/request_options.hpp>
#include <crema/time.hpp>

namespace crema {

/// One delivery of an event to a subscription (system_client::subscribe). It may be copied, and kept after the handler has returned.
template <class Event>
struct received_event {
  Event event;
  std::uint64_t id = 0;  ///< the number of the aggregate that recorded it
  timestamp at;
  crema::principal principal;
  std::string delivery_key;  ///< the same for each delivery of this event to this subscription, until the data are restored
  std::string traceparent;   ///< of the step that recorded it
  /// Call it, on any thread, once the event has had its effect. The next event follows only then. If the last copy of this delivery is
  /// destroyed without that, the event is delivered again.
  std::function<void()> acknowledge;

  /// The options for a command that this event causes. It continues the event's trace, and has one effect however often the event is
  /// delivered. If the event causes several commands, give each a `step` of its own.
  request_options follow_up(std::string_view step = {}) const {
    return {.idempotency_key = delivery_key + "/" + std::string(step), .traceparent = traceparent};
  }
};

}  // namespace crema
