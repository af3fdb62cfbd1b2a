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
  std::uint64_t id = 0;  ///< the id of the aggregate that recorded the event
  /// The time at which the event was recorded.
  timestamp at;
  crema::principal principal;
  /// A key for detecting duplicates. It is the same in every delivery of this event to this subscription, unless the data is restored in
  /// between.
  std::string delivery_key;
  std::string traceparent;  ///< the W3C trace context of the step that recorded the event
  /// Call this function, from any thread, after you have processed the event. The subscription delivers its next event only after that. If
  /// the last copy of this received_event is destroyed without the call, the event is delivered again.
  std::function<void()> acknowledge;

  /// Returns the options for a command that is sent in reaction to this event. The command continues the event's trace, and has an
  /// idempotency key, so it takes effect once even if the event is delivered several times. If the event causes several commands, pass a
  /// different `step` name for each command.
  request_options follow_up(std::string_view step = {}) const {
    return {.idempotency_key = delivery_key + "/" + std::string(step), .traceparent = traceparent};
  }
};

}  // namespace crema
