#pragma once

#include <memory>
#include <optional>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// The shared lock of an ask that has recorded nothing, or was rejected. It protects the answer, and not the whole state: rules are pure,
/// so the rule itself can tell whether a step concerns the reader. A reader of a product's price therefore does not stop the orders that
/// change its stock.
struct read_lock {
  lock_ptr lock;
  std::shared_ptr<chain> owner;
  value command;  ///< empty: the rule has used replies or lookups as well, so every step counts as a change of the answer
  value answer;
  std::optional<rejection_kind> rejected;
  timestamp at;
  crema::principal principal;

  /// Whether the rule records nothing on this state either, and gives the same answer or kind of rejection. False if the rule throws.
  bool holds_on(const aggregate_state& state, const step_builder& rules) const;
};
using read_lock_ptr = std::shared_ptr<const read_lock>;

/// Whether the decision succeeds without a step, and asks nobody.
inline bool changes_nothing(const result<outcome>& o) noexcept { return o && o->events.empty() && o->asks.empty() && !o->has_effects(); }
/// Either may be empty.
bool is_same_answer(const value& a, const value& b);

}  // namespace crema::actors
