// Query and result types for rows, pages and events, shared by storage and the system facade.
#pragma once

#include <array>
#include <bitset>
#include <compare>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <crema/principal.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>
#include "core/base/telemetry/trace_context.hpp"
#include "core/queries/grouping.hpp"
#include "core/queries/operators.hpp"
#include "core/queries/query_field.hpp"
#include "core/values/owned_scalar.hpp"

namespace crema {

/// One row as it is on disk.
struct stored_row {
  std::uint64_t id = 0;
  std::uint64_t version = 0;
  value row;
  timestamp created{};  ///< the creation time; 0 in a system with one shard, where ids are already in creation order
};

/// Identifies the retries of one request. The key and the fingerprint are hashes, so no text from the client is stored.
struct idempotency_key {
  std::array<std::uint8_t, 16> key{};
  /// A hash of the request. A request with the same key but another fingerprint is rejected.
  std::uint64_t fingerprint = 0;
  /// Whether the key identifies a line of an import (core/import/line_id.hpp). If so, the shard stores only the fingerprint instead of
  /// the response, and that never expires.
  bool is_of_import = false;
};

struct sort_key {
  std::optional<std::size_t> field;  ///< the position in the field list; absent to sort by id or creation time
  bool descending = false;
  bool by_creation = false;  ///< sort by `created`, then by id
  field_path inner{};        ///< the way from `field` to a member of a record; see field_ref

  bool is_by(const field_ref& at) const { return field == at.field && inner == at.inner; }
  friend bool operator==(const sort_key&, const sort_key&) = default;
};

/// A set of shards. There are at most 64.
using shard_mask = std::bitset<64>;
/// Formats the shard numbers like "0, 3".
std::string list_shards(shard_mask shards);

struct row_filter {
  std::size_t field = 0;  ///< the position in the field list, or id_field
  comparison is = comparison::equal;
  owned_scalar operand;                 ///< see operand_kind. Null for one_of
  field_path inner{};                   ///< the way from `field` to a nested value; see field_ref
  std::vector<owned_scalar> choices{};  ///< the values of one_of

  field_ref ref() const { return {field, inner}; }
  bool is_on(const field_ref& at) const { return field == at.field && inner == at.inner; }
  /// Whether a value passes the filter.
  bool accepts(const scalar& own) const;
  /// Whether the filter compares with an integer other than 0. For an amount of money, its meaning then depends on the currency.
  bool depends_on_unit() const;
};

/// A page ends with the row that makes it reach this size, as memory_bytes_of() estimates it. That bounds a reader's memory, and keeps
/// several concurrent responses within the send queue between two nodes.
inline constexpr std::uint64_t page_bytes_max = std::uint64_t{4} << 20U;

/// A position between two rows of a list, from which a client can page forwards or backwards. `values` are the values of the sort keys at
/// the position. Several rows may have these same values, so `id` breaks the tie: the position lies between the row ids `id` and `id + 1`.
struct page_position {
  std::uint64_t id = 0;
  std::vector<owned_scalar> values{};  ///< one value for each sort key except the id
};

struct page_request {
  std::uint64_t offset = 0;
  std::uint32_t limit = 20;
  std::vector<sort_key> sort;  ///< see row_order
  /// The position from which to continue. To page forwards, pass the `end` of the page that was read last. To page backwards (in reverse
  /// order), pass the `begin` of that page.
  std::vector<page_position> after{};
  /// A thread that must not block sets this limit to keep the query short. The query then runs only if an index can serve it, and reads at
  /// most this many index entries to count the matching rows.
  std::uint64_t scan_limit = std::numeric_limits<std::uint64_t>::max();
  shard_mask without_shards = {};  ///< the rows of these shards are omitted
  std::vector<row_filter> filters{};
  std::uint64_t count_limit = std::numeric_limits<std::uint64_t>::max();  ///< a shard may stop counting matches at this number
  /// Whether a scan that has reached its limit on work may return a page with fewer rows than requested. Applies only if `offset` is 0. The
  /// page's `end` may then contain values of a row that does not match the filters.
  bool may_be_short = false;
  /// If not empty, the request looks up the aggregate with this key, which also works during a state rebuild. The page then has no rows,
  /// and its `end` has the aggregate's id, if the aggregate exists.
  std::string key{};
  std::uint64_t bytes_max = page_bytes_max;  ///< at least one row is returned, whatever its size
  /// If set, the page has partial groups instead of rows, and `offset`, `limit` and `sort` do not apply. The groups cover a piece of the
  /// matching rows. While the page has more, repeat the request with its `end` as `after`, and merge the groups (totals.hpp).
  std::optional<grouping> totals{};
};

struct page {
  std::vector<stored_row> rows;
  std::uint64_t total = 0;
  bool complete = true;    ///< false if scan_limit was exceeded; the page is then invalid
  bool is_counted = true;  ///< false if `total` is unknown
  bool has_more = false;   ///< whether more rows follow, or the scan stopped early
  /// The positions before the page's first row and after its last row. Each vector has one position; in a list by creation time, it has one
  /// position for each shard.
  std::vector<page_position> begin{}, end{};
  /// Set if a scan stopped early: the position that the scan reached in the requested order. The page may then have any number of rows, and
  /// the list continues from `end`.
  std::optional<page_position> stopped_at{};
  /// Whether the page required sorting more rows than a scan may normally read. Each further page may then be just as expensive.
  bool needed_full_sort = false;
  /// Whether the page has fewer rows than requested because it has reached `bytes_max`. The list continues from `end`.
  bool is_cut = false;
  std::vector<partial_group> groups{};  ///< see page_request::totals
};

/// Identifies a collection: either the aggregates of a context, or the rows of a view.
struct collection_ref {
  bool view = false;
  std::uint16_t index = 0;  ///< the index of the context or the view
  friend auto operator<=>(const collection_ref&, const collection_ref&) = default;
};

/// One event of the stream.
struct stored_event {
  std::uint64_t offset = 0;  ///< strictly increasing from 1, with gaps
  std::uint16_t context = 0;
  std::uint64_t id = 0;  ///< id of the aggregate
  timestamp at;
  trace_context trace;
  value event;
  crema::principal principal{};
};

/// Opaque state that a reader of events passes from one page to the next. Only the code that created the cursor knows its contents.
class event_cursor {
 public:
  virtual ~event_cursor() = default;
};

/// Where a reader of events continues. One offset is enough, unless the reader has skipped an unavailable shard and must read that shard's
/// events later (ADR 153).
struct event_position {
  std::uint64_t from = 0;  ///< the first offset wanted
  /// For each skipped shard, the offset at which to continue in that shard; lower than `from`.
  std::map<std::size_t, std::uint64_t> lagging{};

  std::uint64_t from_in(std::size_t shard) const;
  /// Records that all events before the offset `to` were read, except the events of the `missing` shards.
  void advance(std::uint64_t to, shard_mask missing);
  friend bool operator==(const event_position&, const event_position&) = default;
};

struct event_page;

struct event_query {
  std::uint64_t from = 0;            ///< first offset wanted
  std::uint32_t limit = 100;         ///< maximum events returned
  std::uint32_t scan_limit = 10000;  ///< maximum events scanned
  std::string type{};                ///< the event type, or empty for all types
  std::optional<std::uint16_t> context{};
  std::optional<std::uint64_t> id{};
  std::shared_ptr<event_cursor> trail{};  ///< from the previous page, to avoid rescanning
  bool may_be_partial = false;            ///< whether to continue without the shards that have no leader
  decltype(event_position::lagging) lagging{};

  event_position position() const { return {from, lagging}; }
  void begin_at(event_position start);
  /// Changes this query so that it requests the page after `read`.
  void continue_after(const event_page& read);
};

struct event_page {
  std::vector<stored_event> events{};
  std::uint64_t next = 0;  ///< the offset at which to continue
  bool at_end = false;     ///< whether there are no durable events at or after `next`
  /// Whether more events are durable, but cannot be returned until other shards have advanced far enough. Subscribers are woken when those
  /// events can be read.
  bool waits = false;
  std::shared_ptr<event_cursor> trail{};  ///< to pass to the query for the next page; may be null
  /// The shards that a partial page omits. The other members say nothing about these shards.
  shard_mask missing{};
};

}  // namespace crema
