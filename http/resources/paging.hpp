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

/// A client can forge one. That gains nothing: it only says where to begin among the rows that the rest of the request selects.
struct page_cursor {
  std::uint64_t number = 0;  ///< of the page that it leads to
  bool backwards = false;
  std::vector<page_position> from{};  ///< empty: the end of the list
  std::uint32_t rows_max = 0;         ///< of the last page, which may be short; else 0
};

struct paging {
  std::uint64_t number = 0;
  std::uint32_t size = 20;
  std::vector<sort_key> sort{};  ///< as asked for, or as a range implies
  std::vector<row_filter> filters{};
  std::optional<page_cursor> cursor{};
  bool has_cursors = false;        ///< not for sums, whose rows have no lasting numbers
  bool newest_page_first = false;  ///< a plain array without `sort`; each page shows its oldest row first
  std::uint64_t list_hash = 0;     ///< of what selects and orders the rows

  bool is_backwards() const noexcept { return cursor && cursor->backwards; }
  /// Backwards, it asks for the reversed order.
  page_request to_request() const;
  /// For a link. Empty: the values that are sorted by are too long for a URL.
  std::string encode(const page_cursor& to) const;
};

/// Called only if a filter needs the zone.
using time_zone_source = std::function<std::string()>;

/// Sizes above `size_max` are cut to it. `finder` may be null; its own parameters are left to the caller. Rejects a malformed, unknown or
/// repeated parameter by name. A date that is compared with a time means that day in `time_zone`.
result<paging> parse_paging(const uri& target, const resource_declaration& resource, const finder_declaration* finder,
                            std::uint32_t size_default, std::uint32_t size_max, const time_zone_source& time_zone);

/// The part before the next separator, taken off `rest`. Unlike a header field, a query knows no quotes.
std::string_view take_part(std::string_view& rest, char separator);

struct filter_parameter {
  std::string name;  ///< "amt", "amt[gte]"
  std::size_t field = 0;
  comparison is = comparison::equal;
};
/// `finder` may be null.
std::vector<filter_parameter> filter_parameters(const resource_declaration& resource, const finder_declaration* finder);
/// The field that describes a filter's operand: for money, its amount.
inline const field_spec& operand_field(const field_spec& f) { return f.is_money ? f.parts.front() : f; }

/// By the first indexed field that has a range. Empty: there is none.
std::vector<sort_key> order_of_range(const resource_declaration& resource, const std::vector<row_filter>& filters);

/// The position of the first field that a client supplies. A `finder_up_to` that is limited to one status supplies that status itself.
inline std::size_t first_parameter(const finder_declaration& f) noexcept { return f.up_to && !f.among.empty() ? 1 : 0; }

}  // namespace crema::http
