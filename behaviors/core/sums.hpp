// Sums over the rows that a finder finds: what `.sum(…)` declares. Rows of all shards go into one sum. Pure.
#pragma once

#include "behaviors/core/declaration.hpp"
#include "behaviors/core/stored.hpp"

namespace crema {

/// Stops at the limits of the type instead of wrapping around.
std::int64_t saturating_add(std::int64_t a, std::int64_t b) noexcept;

/// One row for each group, numbered 1, 2, 3 … in the order of the groups. It has the fields that were searched for or grouped by, and the
/// sum of each other integer that cannot be null. The rest is null.
std::vector<stored_row> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum);

}  // namespace crema
