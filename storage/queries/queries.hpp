// Queries on committed data: pages of rows, searches and events. They run on the caller's thread, bounded by the request.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/queries/stored.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct query_context {
  const text_formats* formats = nullptr;                                            ///< operands are compared in their canonical form
  std::function<std::optional<rejection>(const finder_declaration&)> unfinished{};  ///< why this index cannot be used yet
};

/// `sort_rows_max` is the budget of a scan, and the highest offset of a page that needs a full sort. A higher one is invalid.
result<page> list_rows(const snapshot& s, const resource_declaration& resource, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context = {});

/// The same among the rows that the finder finds. Without sort keys, one with an upper bound answers in the order of what it bounds.
result<page> find_rows(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                       const std::vector<scalar>& arguments, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context = {});

/// Visits one aggregate's own records, from its newest back, until `visit` returns false: the state row names the last, and each record the
/// one before it. However old the aggregate is, nothing else is read. False: the aggregate never recorded anything.
bool walk_aggregate_events(const snapshot& s, const type_catalog& types, std::uint16_t context, std::uint64_t id,
                           const std::function<bool(journal_record)>& visit);

/// Returns the events that match `query`, oldest first. A query for one aggregate reads its events as of the first page. Its records are
/// chained backwards, so the first pages are empty while the chain is followed to the starting point, `scan_limit` records at a time,
/// leaving a mark every `aggregate_walk_stride` records. Each later page reads its own records and less than one stride of others.
event_page read_events(const snapshot& s, const type_catalog& types, const event_query& query);
inline constexpr std::uint32_t aggregate_walk_stride = 64;

}  // namespace crema::storage
