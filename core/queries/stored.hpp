// Query and result types for rows, pages, sums and events, shared by storage and the system facade.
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
#include "core/values/owned_scalar.hpp"

namespace crema {

/// One row as it is on disk.
struct stored_row {
  std::uint64_t id = 0;
  std::uint64_t version = 0;
  value row;
  timestamp created{};  ///< 0 with a single shard, where numbers are already in creation order
};

/// Marks two requests as the same request. Both members are hashes, so no client text is stored.
struct idempotency_key {
  std::array<std::uint8_t, 16> key{};
  std::uint64_t fingerprint = 0;  ///< of method, path and body; a mismatch under the same key is rejected
  /// It names a line of an import (core/import/line_id.hpp). A shard then stores one bit in place of the response, and never forgets it.
  bool is_of_import = false;
};

struct sort_key {
  std::optional<std::size_t> field;  ///< position in the field list; absent: the row's number, or its age
  bool descending = false;
  bool by_creation = false;  ///< by `created`, then by number
  friend bool operator==(const sort_key&, const sort_key&) = default;
};

/// A set of shards. There are at most 64.
using shard_mask = std::bitset<64>;
/// "0, 3"
std::string list_shards(shard_mask shards);

enum class comparison : std::uint8_t { equal, greater, at_least, less, at_most };  // FROZEN: nodes send them

struct row_filter {
  std::size_t field = 0;  ///< position in the field list
  comparison is = comparison::equal;
  owned_scalar operand;

  /// Null is in no range.
  bool accepts(const scalar& own) const;
};

/// A place between two rows of a list, the same in both directions: among rows with these values, between the numbers `id` and `id + 1`.
struct page_position {
  std::uint64_t id = 0;
  std::vector<owned_scalar> values{};  ///< one for each sort key before the number
};

struct page_request {
  std::uint64_t offset = 0;
  std::uint32_t limit = 20;
  std::vector<sort_key> sort;          ///< see row_order
  std::vector<page_position> after{};  ///< `end` of the previous page; in reverse order, `begin` of the next page
  /// The maximum number of index entries to count, set by threads that must not block. If set, only indexed queries run.
  std::uint64_t scan_limit = std::numeric_limits<std::uint64_t>::max();
  shard_mask without_shards = {};  ///< their rows are left out
  std::vector<row_filter> filters{};
  std::uint64_t count_limit = std::numeric_limits<std::uint64_t>::max();  ///< more matches in a shard need not be counted
  /// Without an offset: a scan that has used its budget may end the page early. `end` may then hold values of a row that does not match.
  bool may_be_short = false;
  /// Set: this looks up a keyed aggregate, also during a refold. The page has no rows; its `end` has the number, if there is one.
  std::string key{};
};

struct page {
  std::vector<stored_row> rows;
  std::uint64_t total = 0;
  bool complete = true;                       ///< false: scan_limit was exceeded, and the page is not valid
  bool is_counted = true;                     ///< false: `total` means nothing
  bool has_more = false;                      ///< rows follow, or the scan stopped
  std::vector<page_position> begin{}, end{};  ///< one position; in a list by creation, one for each shard
  /// Where a scan stopped, in the requested order. The page may have any number of rows, and the list continues from `end`.
  std::optional<page_position> stopped_at{};
  bool needed_full_sort = false;  ///< it was selected from more rows than the budget, and each further page may cost as much
};

/// A collection: of a context's aggregates or of a view.
struct collection_ref {
  bool view = false;
  std::uint16_t index = 0;  ///< of the context or the view
  friend auto operator<=>(const collection_ref&, const collection_ref&) = default;
};

/// One event of the stream.
struct stored_event {
  std::uint64_t offset = 0;  ///< 1, 2, 3 … with gaps; strictly growing
  std::uint16_t context = 0;
  std::uint64_t id = 0;  ///< number of the aggregate
  timestamp at;
  trace_context trace;
  value event;
  crema::principal principal{};
};

/// What a reader of events keeps from one page to the next. Only its maker knows the contents.
class event_cursor {
 public:
  virtual ~event_cursor() = default;
};

/// Where a reader of events continues. One offset is enough, unless the reader has gone on without a shard (docs/adr/0153).
struct event_position {
  std::uint64_t from = 0;                          ///< the first offset wanted
  std::map<std::size_t, std::uint64_t> lagging{};  ///< by shard: a lower first offset

  std::uint64_t from_in(std::size_t shard) const;
  /// All events before `to` were read, except those of the `missing` shards.
  void advance(std::uint64_t to, shard_mask missing);
  friend bool operator==(const event_position&, const event_position&) = default;
};

struct event_page;

struct event_query {
  std::uint64_t from = 0;            ///< first offset wanted
  std::uint32_t limit = 100;         ///< maximum events returned
  std::uint32_t scan_limit = 10000;  ///< maximum events scanned
  std::string type{};                ///< "" any
  std::optional<std::uint16_t> context{};
  std::optional<std::uint64_t> id{};
  std::shared_ptr<event_cursor> trail{};  ///< from the previous page, to avoid rescanning
  bool may_be_partial = false;            ///< go on without the shards that have no leader
  decltype(event_position::lagging) lagging{};

  event_position position() const { return {from, lagging}; }
  void begin_at(event_position start);
  /// Makes this the query of the page that follows `read`.
  void continue_after(const event_page& read);
};

struct event_page {
  std::vector<stored_event> events{};
  std::uint64_t next = 0;                 ///< the offset at which to continue
  bool at_end = false;                    ///< nothing durable is left beyond `next`
  bool waits = false;                     ///< more events are durable but wait for other shards; subscribers are woken then
  std::shared_ptr<event_cursor> trail{};  ///< for the query of the next page; there may be none
  shard_mask missing{};                   ///< were left out of a partial page: the other members say nothing about them
};

struct finder_declaration;

/// Computes a `.sum(…)`: one row for each group, numbered 1, 2, 3 … in their order. It has the fields that were searched for or grouped by,
/// and the sum of each other integer that cannot be null. Money that cannot be null is added up too: its currency is part of the group. The
/// other fields keep their initial values, and must not be shown. `rows` are those of all shards. Invalid if a sum does not fit in its
/// field.
result<std::vector<stored_row>> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum);
/// Adds an integer or money field of `row` to that of `total`. False: the sum does not fit, or the currencies differ.
bool add_to_total(const field_spec& f, void* total, const void* row);
/// Whether all rows of one sum have the same value in the field at this position.
bool is_group_key(const finder_declaration& sum, std::size_t field);
/// Whether sums_of() adds up the field at this position.
bool is_summed(const record_type& row, const finder_declaration& sum, std::size_t field);
/// Whether a sum has a value for the field at this position: it adds the field up, or is grouped by it.
bool is_in_sum(const record_type& row, const finder_declaration& sum, std::size_t field);

}  // namespace crema
