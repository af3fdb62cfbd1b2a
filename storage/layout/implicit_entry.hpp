// Implicit index entries are entries that need not be stored. For example, if payment 7 belongs to order 7, a search for the payment of
// order 7 finds it by reading row 7. This applies to every finder (declared query) that compares one integer field for equality. A row in
// which that field differs from the row's id has a stored entry as usual.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "storage/store.hpp"

namespace crema::storage {

/// Whether the finder (a declared query) finds this row without a stored index entry, because the searched field equals the row's id. `row`
/// may be empty.
bool has_implicit_entry(const finder_declaration& finder, std::uint64_t id, const value& row);

/// Returns the id of the only row that a search with these arguments could find without a stored index entry. That id is the searched
/// integer itself. Returns nullopt if the search cannot find any row in this way.
std::optional<std::uint64_t> implicit_candidate(const finder_declaration& finder, const record_type& row,
                                                const std::vector<scalar>& arguments);

/// Opens a cursor on the table `index` for a search with these arguments. A matching row whose id equals the searched value has no stored
/// entry, so the cursor shows an entry for it as if it were stored.
std::unique_ptr<cursor> open_index(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                                   const std::vector<scalar>& arguments);

}  // namespace crema::storage
