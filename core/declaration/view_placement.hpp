// Keeps a placed view's answers the same for any number of shards (docs/adr/0094). Each shard projects only its own events into it, so it
// declares which rows an event may use. The declaration is checked when the system is built, and again with each event, also with one
// shard. Pure.
#pragma once

#include <string>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

/// What is wrong with the view's placement, each with its fix.
std::vector<std::string> placement_mistakes(const system_declaration& system, const view_declaration& view);

/// Makes the projections throw std::logic_error when they use a row that the placement does not allow. The view has no mistakes.
void enforce_placement(view_declaration& view);

/// Adds two parts of one row of a view that adds up. Fails if a sum overflows or mixes currencies, or if another field differs.
result<value> add_rows(const view_declaration& view, const value& a, const value& b);

}  // namespace crema
