// Parses the filters in a query string, such as `amt[gte]=5000` or `address.country[in]=DE,FR` (reference/queries.md). Which filters exist
// follows from the table in core/queries/operators.hpp. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/result.hpp>
#include "core/queries/stored.hpp"

namespace crema::http {

/// Returns the system's time zone. It is called only if a query needs the zone.
using time_zone_source = std::function<std::string()>;

inline rejection malformed_parameter(std::string name, std::string detail) {
  return {rejection_kind::malformed, std::move(detail), std::move(name), 0};
}

struct filter_parameter {
  std::string name;  ///< such as "amt" or "amt[gte]"
  field_ref of;
  comparison is = comparison::equal;
};
/// Returns all filters that a list of this resource accepts. `finder` may be null. An equality filter is named with `[eq]` only if the
/// field's name is one of `reserved`.
std::vector<filter_parameter> filter_parameters(const resource_declaration& resource, const finder_declaration* finder,
                                                const std::vector<std::string_view>& reserved);

/// The filters of one request.
struct filter_parser {
  const resource_declaration& resource;
  const finder_declaration* finder;        ///< may be null
  std::vector<std::string_view> reserved;  ///< the names of the request's other parameters, such as "page"
  const time_zone_source& time_zone;

  /// Appends the filters that the parameter stands for. If it compares a time with a date, the date means that whole day.
  std::optional<rejection> add(const std::string& name, std::string_view text, std::vector<row_filter>& filters) const;
  /// Rejects the filters if they compare an amount of money without selecting one currency.
  std::optional<rejection> check(const std::vector<row_filter>& filters) const;
};

/// Returns the name without its operator: "amt[gte]" becomes "amt".
std::string_view without_operator(std::string_view name);
/// Parses a condition on a total, such as `sum(qty)[gt]=10`. `column` describes the total's values. The caller sets the result's `field`.
result<row_filter> parse_condition(const std::string& name, const field_spec& column, std::string_view text);

/// Returns " Did you mean …?" if a field of the row has a similar name, and otherwise an empty string.
std::string hint_for_field(std::string_view name, const record_type& row);

}  // namespace crema::http
