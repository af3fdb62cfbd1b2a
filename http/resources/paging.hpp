// Parses the query string of a list: filters, order, and a page by its number or by a cursor (docs/reference/queries.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/reads/totals.hpp"
#include "http/message/message.hpp"
#include "http/resources/filter_parameters.hpp"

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
  totals_query sums{};  ///< for a declared sum: its grouping, and the conditions on its totals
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

/// The parameters of a list that are not filters. The caller parses `expand`.
inline const std::vector<std::string_view> list_parameters{"page", "size", "sort", "cursor", "expand"};

/// Parses the paging, sort and filter parameters. A size above `size_max` is reduced to `size_max`. `finder` may be null; the caller parses
/// the finder's own parameters. A malformed, unknown or repeated parameter is rejected, and the rejection names it. If a filter compares a
/// time field with a date, the date means that whole day in `time_zone`.
result<paging> parse_paging(const uri& target, const resource_declaration& resource, const finder_declaration* finder,
                            std::uint32_t size_default, std::uint32_t size_max, const time_zone_source& time_zone);

/// Removes the text up to the next `separator` from `rest`, and returns it. Unlike take(), it gives quotes no special meaning, because a
/// query has no quoted strings.
std::string_view take_part(std::string_view& rest, char separator);

/// Removes a trailing ",asc" or ",desc" from the text, and returns true for descending. Returns nullopt if the text has neither.
std::optional<bool> take_direction(std::string_view& text);
/// Only `sort` may be repeated.
std::optional<rejection> reject_repeated_parameter(const uri& target);
/// Parses `size`, `page` and `cursor` into `p`.
std::optional<rejection> choose_page(const uri& target, std::uint32_t size_max, paging& p);
/// The rejection for a page that exceeds page_bytes_max, and that no cursor can continue.
rejection page_too_large();

/// A finder (a declared query) searches a list of fields. This returns the position, in that list, of the first field whose value the
/// client must supply. The position is normally 0. It is 1 if the finder is limited to one status: the status is then at position 0, and
/// its value is fixed by the declaration.
inline std::size_t first_parameter(const finder_declaration& f) noexcept { return f.up_to && !f.among.empty() ? 1 : 0; }

}  // namespace crema::http
