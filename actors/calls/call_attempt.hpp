// One attempt of a call that is ready or in flight. Unlike pending_call, it holds the call itself.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/declaration.hpp>
#include "actors/calls/pending_call.hpp"
#include "actors/dispatch/delivery.hpp"
#include "core/base/telemetry/trace_context.hpp"

namespace crema::actors {

struct call_attempt {
  pending_call* state;
  stored_message_ptr message;
  bool is_retry = false;  ///< an earlier attempt of the call has failed
  /// If set, the next request is this query for the outcome of an earlier attempt, not the call itself.
  std::optional<http_request> lookup = {};
  std::uint32_t lookup_requests = 0;  ///< how many lookup requests this attempt has made
  bool is_repeatable = true;          ///< whether the call could still be repeated when this attempt began
  trace_context span = {};            ///< the span of the current request
  std::int64_t began_us = 0;          ///< when the current request began

  bool is_notification() const { return message->payload.as<notification>() != nullptr; }
  /// `service` must declare the call.
  const call_declaration& declared_in(const context_declaration& service) const {
    return *service.service->call_of(message->payload.type());
  }
};

}  // namespace crema::actors
