// Reads the stored rows of a rule's search, or of a constraint's check, in one shard. It takes no lock.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/search_range.hpp"
#include "storage/store.hpp"
#include "storage/tables/derived_catalog.hpp"

namespace crema::storage {

/// Returns the rows in the requested order, without those whose ids are in `skipped`, which must be sorted. The rows have states only if
/// the request wants rows.
///
/// Returns a rejection of the kind `building` if no index that could serve the search is complete, or a conflict if the search would read
/// too much. Throws std::logic_error if the context declares no such index, and passes on the store's exceptions.
result<std::vector<reference_row>> search_rows(const snapshot& s, const derived_catalog& catalog, const context_declaration& context,
                                               const search_request& request, std::span<const std::uint64_t> skipped = {});

/// The most rows with states that a search may return. A rule can ask that many in one transaction, also across shards.
inline constexpr std::size_t returned_rows_max = 1000;
/// The most bytes of rows that a search may return from one shard. The rows may have to travel in one message.
inline constexpr std::size_t search_bytes_max = 16U << 20U;
rejection search_is_too_large(const context_declaration& context);

}  // namespace crema::storage
