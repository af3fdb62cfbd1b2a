#pragma once

#include <optional>
#include <vector>

#include "testkit/rules/given_lookups.hpp"

namespace crema::testing {

/// The rejection that a node would give if the aggregate recorded these events, and `others` were all other aggregates. `exists` says
/// whether the aggregate exists before the events. Throws std::logic_error if the system lacks its context or one of the events.
std::optional<rejection> violation_of(const system_declaration& system, const row_view& aggregate, bool exists,
                                      const std::vector<value>& events, given_lookups& others);

}  // namespace crema::testing
