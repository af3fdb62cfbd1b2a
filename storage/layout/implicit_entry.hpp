// Index entries that are not stored. Where payment 7 belongs to order 7, a search for order 7 finds it by reading row 7.
// This applies to each finder that compares one integer for equality. Rows with another value than their number have entries as usual.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// Whether the finder finds this row without a stored entry. `row` may be empty.
bool has_implicit_entry(const finder_declaration& finder, std::uint64_t id, const value& row);

/// The only row that may have an implicit entry for these arguments.
std::optional<std::uint64_t> implicit_candidate(const finder_declaration& finder, const record_type& row,
                                                const std::vector<scalar>& arguments);

/// The table `index`, with the implicit entry for these arguments in its place.
std::unique_ptr<cursor> open_index(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                                   const std::vector<scalar>& arguments);

}  // namespace crema::storage
