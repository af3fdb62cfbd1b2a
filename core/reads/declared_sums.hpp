// The sums that a system declares with sum() and sum_all(). Such a sum is a fixed query for totals (totals.hpp), whose result has the type
// of the collection's rows. Pure, except for the reads through the given port.
#pragma once

#include <cstddef>
#include <vector>

#include "core/reads/totals.hpp"

namespace crema {

/// Whether the sum adds up the field at this position: an integer or money that cannot be null, and is not a key of the groups.
bool is_summed(const record_type& row, const finder_declaration& sum, std::size_t field);
/// Whether a sum has a value for the field at this position: it adds the field up, searches for it, or groups by it.
bool is_in_sum(const record_type& row, const finder_declaration& sum, std::size_t field);
grouping grouping_of(const record_type& row, const finder_declaration& sum);

/// Returns one row for each group, with the ids 1, 2, 3 … in the order of the groups. A field that is not in the sum keeps its initial
/// value, and must not be shown. Rejects a sum that does not fit into its field as `invalid`.
///
/// `source.finder` is the declared sum, and `query.by` must be its grouping_of(). Throws query_rejected.
result<std::vector<stored_row>> read_sums(const query_port& port, totals_source source, const totals_query& query);
/// Like read_sums(), over rows that are in memory.
result<std::vector<stored_row>> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum);

}  // namespace crema
