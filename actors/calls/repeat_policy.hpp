// Decides whether a call may be sent again, for how long, and when the dispatcher gives up on it. A service remembers an idempotency key
// only for a limited time, so a later repetition could execute the call twice.
//
// The policy remembers when its dispatcher started, and which calls no earlier dispatcher can have sent. Only the call dispatcher's actor
// uses it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "actors/calls/call_attempt.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

class repeat_policy {
 public:
  /// `first_sequence` is the first record since the shard's actors started. `settings` must outlive the policy.
  repeat_policy(const shard_dependencies& shard, const context_declaration& context, const service_settings& settings,
                context_status& status, std::uint64_t first_sequence);

  /// Whether the call was certainly never attempted before this dispatcher got it. That is not certain if an earlier process, leader or
  /// dispatcher may have had the call, if the call is a replay of an earlier record, or if it may repeat a call that a restore has lost.
  bool is_untried(const call_attempt& c) const;
  /// Records that the call is about to be sent, so that a later dispatcher does not take the call for untried.
  void mark_tried(const call_attempt& c);

  /// Returns how much longer the call's request may be in flight. If the result is zero or negative, the request is never sent again.
  milliseconds time_to_send(call_attempt& c) const;
  /// Whether the transport may send the attempt's next request more than once.
  bool may_repeat(call_attempt& c) const;
  milliseconds timeout_of(const call_attempt& c) const;
  /// Returns how much longer an attempt from before the dispatcher's start may be in progress. The result is zero or negative if no such
  /// attempt is possible.
  milliseconds earlier_attempt_ends_in(const call_attempt& c) const;

  /// If the dispatcher must give up on the call, returns the limit that the call has reached.
  std::optional<std::string> reached_limit(call_attempt& c) const;
  /// The longest pause before the call's next attempt.
  milliseconds pause_max(call_attempt& c) const;

 private:
  milliseconds age_of(call_attempt& c) const;
  milliseconds repeatable_for(const call_attempt& c) const;

  const shard_dependencies shard_;
  const context_declaration& context_;
  const service_settings& settings_;
  context_status& status_;
  const std::int64_t started_ms_ = shard_.time.steady_ms();
  // Calls with this sequence or a higher sequence have not been attempted by any earlier dispatcher.
  const std::uint64_t untried_from_;
};

}  // namespace crema::actors
