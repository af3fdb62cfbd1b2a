// Parses the query string of GET /{collection}/totals (reference/queries.md). A column has the same name wherever a request or the response
// names it: `groupBy=month(orderDate)&totals=sum(freight)&sum(freight)[gt]=0&sort=sum(freight),desc`. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/reads/totals.hpp"
#include "http/resources/paging.hpp"

namespace crema::http {

inline constexpr std::size_t group_keys_max = 8, totals_max = 16;
/// The parameters that are not filters or conditions.
inline const std::vector<std::string_view> totals_parameters{"groupBy", "totals", "sort", "page", "size"};

struct totals_request {
  totals_query query{};
  paging paged{};  ///< has only the page's number and size
};

/// A size above `size_max` is reduced to `size_max`. A rejection names the parameter that is malformed, unknown or repeated.
result<totals_request> parse_totals(const uri& target, const resource_declaration& resource, std::uint32_t size_max,
                                    const time_zone_source& time_zone);

/// Whether a parameter's name has the form of a condition on a total, such as `sum(qty)[gt]`.
bool names_total(std::string_view name);
/// Adds a condition on one of the totals that `query` has already.
std::optional<rejection> add_condition_on_total(const std::string& name, std::string_view text, const record_type& row,
                                                totals_query& query);

}  // namespace crema::http
