// Parses the query string of a list: filters, order, and a page by its number or by a cursor (docs/queries.md). Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/queries/stored.hpp"
#include "http/message/message.hpp"

namespace crema::http {

/// The position at which a page begins. A client can forge a cursor, but gains nothing: the cursor only says where to begin among the rows
/// that the rest of the request selects.
struct page_cursor {
  std::uint64_t number = 0;  ///< the number of the page that the cursor leads to
  bool backwards = false;
  std::vector<page_position> from{};  ///< where reading begins; if empty, at the end of the list
  std::uint32_t rows_max = 0;         ///< the number of rows on the last page, which may be short; 0 for other pages
};

struct paging {
  std::uint64_t number = 0;
  std::uint32_t size = 20;
  std::vector<sort_key> sort{};  ///< the order that was requested, or that a range filter implies
  std::vector<row_filter> filters{};
  std::optional<page_cursor> cursor{};
  bool has_cursors = false;  ///< false for sums, whose rows have no stable ids
  /// Whether the first page has the newest rows. True if the response is a plain JSON array and the request has no `sort`. Within each
  /// page, rows are still ordered from oldest to newest.
  bool newest_page_first = false;
  std::uint64_t list_hash = 0;  ///< a hash of the filters and the order, which ties a cursor to its list

  bool is_backwards() const noexcept { return cursor && cursor->backwards; }
  /// Returns the request for the store. If the cursor points backwards, the request has the reversed order.
  page_request to_request() const;
  /// Encodes a cursor for a link. Returns an empty string if the values of the sort fields are too long for a URL.
  std::string encode(const page_cursor& to) const;
};

/// Returns the system's time zone. It is called only if a filter needs the zone.
using time_zone_source = std::function<std::string()>;

/// Parses the paging, sort and filter parameters. A size above `size_max` is reduced to `size_max`. `finder` may be null; the caller parses
/// the finder's own parameters. A malformed, unknown or repeated parameter is rejected, and the rejection names it. If a filter compares a
/// time field with a date, the date means that whole day in `time_zone`.
result<paging> parse_paging(const uri& target, const resource_declaration& resource, const finder_declaration* finder,
                            std::uint32_t size_default, std::uint32_t size_max, const time_zone_source& time_zone);

/// Removes the text up to the next `separator` from `rest`, and returns it. Unlike take(), it gives quotes no special meaning, because a
/// query has no quoted strings.
std::string_view take_part(std::string_view& rest, char separator);

struct filter_parameter {
  std::string name;  ///< such as "amt" or "amt[gte]"
  std::size_t field = 0;
  comparison is = comparison::equal;
};
/// Returns all filters that a list of this resource accepts. `finder` may be null.
std::vector<filter_parameter> filter_parameters(const resource_declaration& resource, const finder_declaration* finder);
/// The field that describes a filter's operand: for money, its amount.
inline const field_spec& operand_field(const field_spec& f) { return f.is_money ? f.parts.front() : f; }

/// Returns an ascending order by the first indexed field that has a range filter, so that the index can serve the query. Returns an empty
/// list if there is no such field.
std::vector<sort_key> order_of_range(const resource_declaration& resource, const std::vector<row_filter>& filters);

/// A finder (a declared query) searches a list of fields. This returns the position, in that list, of the first field whose value the
/// client must supply. The position is normally 0. It is 1 if the finder is limited to one status: the status is then at position 0, and
/// its value is fixed by the declaration.
inline std::size_t first_parameter(const finder_declaration& f) noexcept { return f.up_to && !f.among.empty() ? 1 : 0; }

}  // namespace crema::http
