// Queries on committed data: pages of rows, searches and events. They run on the caller's thread, and the limits in each request bound
// their work.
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
#include "storage/queries/row_sorter.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct query_context {
  /// The text formats, such as time zones, that normalize a filter's operand before it is compared.
  const text_formats* formats = nullptr;
  /// Returns a rejection if the index of this finder (a declared query) cannot be used yet, for example because it is being built.
  std::function<std::optional<rejection>(const finder_declaration&)> unfinished{};
  /// Where a query of a snapshot that no longer changes may keep its sort for the next query; may be null.
  kept_sort* last_sort = nullptr;
};

/// Returns one page of a collection. `sort_rows_max` limits the rows that a plan may scan before another plan is used. It is also the
/// highest offset allowed for a page that needs a full sort; a higher offset is rejected.
result<page> list_rows(const snapshot& s, const resource_declaration& resource, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context = {});

/// Like list_rows(), but returns only rows that the finder (a declared query) finds. If the request has no sort keys and the finder has an
/// upper bound (field <= x), the rows are sorted by that field.
result<page> find_rows(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                       const std::vector<scalar>& arguments, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context = {});

/// Visits one aggregate's records from newest to oldest, until `visit` returns false. The state row refers to the last record, and each
/// record refers to the previous one, so the cost does not depend on the size of the journal. Returns false if the aggregate has never
/// recorded anything.
bool walk_aggregate_events(const snapshot& s, const type_catalog& types, std::uint16_t context, std::uint64_t id,
                           const std::function<bool(journal_record)>& visit);

/// Returns the record that begins at a sequence, or nullopt if there is none.
using record_source = std::function<std::optional<journal_record>(std::uint64_t sequence)>;

/// Returns the events that match `query`, oldest first.
///
/// A query for one aggregate returns the events that existed when its first page was read. An aggregate's records are linked only from
/// newest to oldest, so the query works in two phases. First it follows the links back to the requested offset, and remembers every
/// `aggregate_walk_stride`th record on the way. Each call follows at most `scan_limit` links, so the first pages may be empty. Then it
/// returns the events. Each of these pages starts from a remembered record, so it reads fewer than `aggregate_walk_stride` records that it
/// does not return. If `history` is set, such a query takes the records from there instead of from the snapshot.
event_page read_events(const snapshot& s, const type_catalog& types, const event_query& query, const record_source& history = {});
inline constexpr std::uint32_t aggregate_walk_stride = 64;

}  // namespace crema::storage
