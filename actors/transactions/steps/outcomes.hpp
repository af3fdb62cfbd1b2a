// Comparisons of what rules have decided. Rules are pure, so running a rule again shows whether another state or another reply matters.
#pragma once

#include "actors/transactions/steps/step_builder.hpp"
#include "kernel/aggregate_lock.hpp"

namespace crema::actors {

/// Whether the rule has accepted the command without any event, ask, timer or call.
inline bool changes_nothing(const result<outcome>& o) noexcept { return o && o->events.empty() && o->asks.empty() && !o->has_effects(); }
/// What an ask that records this outcome replies.
inline const value& reply_of(const outcome& o) noexcept { return o.answer || o.events.empty() ? o.answer : o.events.front(); }

bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b);
/// Whether both results are rejections, or the same answer without a step, or steps. The events of two steps may differ, for example in a
/// running total.
bool are_same_kind(const result<outcome>& a, const result<outcome>& b);
/// Whether the reader's result is still valid on `state`: the rule again records nothing, and gives the same answer or the same kind of
/// rejection. Returns false if the rule throws.
bool holds_on(const kernel::read_lock& read, const aggregate_state& state, const step_builder& rules);

}  // namespace crema::actors
