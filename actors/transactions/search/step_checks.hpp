// The searches that a step needs before it may be recorded.
#pragma once

#include <optional>
#include <vector>

#include "actors/dispatch/locator.hpp"
#include "actors/transactions/search/search_message.hpp"
#include "core/queries/constraints.hpp"

namespace crema::actors {

struct step_checks {
  std::optional<shard_search> stray_notice = {};  ///< must be complete before the constraints are checked
  std::vector<constraint_check> constraints = {};

  /// `may_be_referenced` is true if other steps may refer to the aggregate although it did not exist before this step.
  static step_checks of(const locator& locations, const storage::address& subject, const kernel::state_change& step,
                        bool may_be_referenced = false);
  bool empty() const noexcept { return !stray_notice && constraints.empty(); }
};

}  // namespace crema::actors
