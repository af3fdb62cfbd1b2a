// A view's placement is the rule that distributes its rows over shards. This file makes sure that a view with a placement returns the same
// results for any number of shards (ADR 94). Each shard projects only its own events into such a view, so the placement declares
// which rows an event may use. The placement is checked when the system is built, and again for each event. The checks also run with a
// single shard, so that a mistake appears during development. All functions are pure.
#pragma once

#include <string>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

/// Returns an error message for each mistake in the view's placement, which is the rule that distributes its rows over shards. Each message
/// says how to fix the mistake.
std::vector<std::string> placement_mistakes(const system_declaration& system, const view_declaration& view);

/// Wraps the view's projections, so that they throw std::logic_error when they use a row that the view's placement rule may put in another
/// shard. Call it only if placement_mistakes() is empty.
void enforce_placement(view_declaration& view);

/// For a view that is declared with adds_up(), adds two subtotals of the same row. Fails if a sum overflows or mixes currencies, or if a
/// field that is not summed differs.
result<value> add_rows(const view_declaration& view, const value& a, const value& b);

}  // namespace crema
