// Computes totals by group, like SQL's GROUP BY, HAVING and ORDER BY (queries.md). The shards scan their rows in pieces and return
// partial groups. These functions merge the pieces on the caller's thread, so memory depends on the number of groups, and not of rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/ports/query_port.hpp"

namespace crema {

/// The most memory that the groups of one request may take.
inline constexpr std::uint64_t groups_bytes_max = std::uint64_t{128} << 20U;

/// The columns of a result are numbered from 0: first the keys of the grouping, and then its totals.
struct totals_query {
  grouping by{};
  std::vector<row_filter> filters{};     ///< select the rows, or the items of a list
  std::vector<row_filter> conditions{};  ///< select the groups. `field` is a column
  std::vector<sort_key> sort{};          ///< `field` is a column. Groups that tie are in the ascending order of their keys
};

/// The rows over which totals are computed.
struct totals_source {
  collection_ref from{};
  std::uint64_t groups_max = 0;
  shard_mask without_shards{};
  const finder_declaration* finder = nullptr;  ///< null for the whole collection
  std::vector<scalar> arguments{};
};

struct total_cell {
  /// For money, the amount. A month is the number yyyymm, and a year the number yyyy.
  owned_scalar value;
  std::string currency{};  ///< of money; empty if no amount in the group has a currency
};
using totals_line = std::vector<total_cell>;

/// How the values of a column are shown. `field` describes a value; for money, the amount.
struct totals_column {
  std::string name;
  field_spec field;
  bool is_money = false;
  bool is_month = false;
};
std::vector<totals_column> columns_of(const record_type& row, const grouping& by);

/// Reads all groups, without conditions or order. Rejects a result with too many groups as `invalid`. Throws query_rejected.
result<std::vector<partial_group>> read_groups(const query_port& port, const totals_source& source, const totals_query& query);
/// Turns the groups of all shards into the lines of the result. Rejects as `invalid` a sum that exceeds 64 bits, and a condition that would
/// compare amounts in different currencies.
result<std::vector<totals_line>> finish_totals(const record_type& row, const totals_query& query, std::vector<partial_group> groups);
/// Combines read_groups() and finish_totals(). As in SQL, a query without keys has one line even if no row matches.
result<std::vector<totals_line>> read_totals(const query_port& port, const totals_source& source, const totals_query& query);

}  // namespace crema
