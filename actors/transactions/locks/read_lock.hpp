#pragma once

#include <memory>
#include <optional>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// The shared lock that a reader holds. A reader is an ask that recorded nothing, or was rejected. The lock protects only the answer that
/// the reader received, not the aggregate's whole state. Rules are pure functions, so running the reader's rule on a new state shows
/// whether another transaction's step would change that answer. For example, a reader of a product's price does not block the orders that
/// change the product's stock.
struct read_lock {
  lock_ptr lock;
  std::shared_ptr<transaction> owner;
  /// The reader's command, which is run again to check whether a step changes its answer. It is empty if the rule also used replies or
  /// lookups, and so cannot be run again. Every step then counts as a change of the answer.
  value command;
  value answer;
  std::optional<rejection_kind> rejected;
  timestamp at;
  crema::principal principal;

  /// Whether the reader's result is still valid on `state`: the rule again records nothing, and gives the same answer or the same kind of
  /// rejection. Returns false if the rule throws.
  bool holds_on(const aggregate_state& state, const step_builder& rules) const;
};
using read_lock_ptr = std::shared_ptr<const read_lock>;

/// Whether the rule has accepted the command without any event, ask, timer or call.
inline bool changes_nothing(const result<outcome>& o) noexcept { return o && o->events.empty() && o->asks.empty() && !o->has_effects(); }
/// Whether two answers have the same type and the same fields. Either answer may be empty.
bool is_same_answer(const value& a, const value& b);

}  // namespace crema::actors
