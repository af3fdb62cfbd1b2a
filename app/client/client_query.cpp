#include "app/client/client_query.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "core/reads/row_lookup.hpp"
#include "http/resources/totals_body.hpp"
#include "http/resources/totals_request.hpp"

namespace crema {

namespace {

// The size of a list without `size`. A page number times this size still fits into 64 bits.
constexpr std::uint32_t listed_rows_max = (1U << 23U) - 1;

result<http::uri> as_target(const client_query& query) {
  http::uri target;
  for (const auto& p : query.parameters) target.parameters.emplace_back(p.name, p.text);
  for (const auto* const name : {"cursor", "expand"})
    if (target.parameter(name) != nullptr)
      return http::malformed_parameter(name, name + std::string(": only the HTTP API has this parameter."));
  if (target.parameter("page") != nullptr && target.parameter("size") == nullptr)
    return http::malformed_parameter("page", "page: a page number needs the parameter 'size'.");
  return target;
}

http::time_zone_source zone_for(const client_query& query) {
  return [&query] { return stored_time_zone(query.port).value_or(query.time_zone); };
}

total_value typed_value(const totals_column& column, const total_cell& cell) {
  const auto s = cell.value.view();
  if (s == scalar()) return {};
  if (column.is_money) return http::money_in_cell(cell);
  if (column.is_month) return http::cell_text(column, cell);
  switch (column.field.kind) {
    case field_kind::integer: return std::get<std::int64_t>(s);
    case field_kind::decimal: return std::get<decimal>(s);
    case field_kind::boolean: return std::get<bool>(s);
    case field_kind::time: return timestamp{std::get<std::int64_t>(s)};
    case field_kind::date: return calendar_date{static_cast<std::int32_t>(std::get<std::int64_t>(s))};
    case field_kind::text:
    case field_kind::literal:
    case field_kind::record:
    case field_kind::list: break;
  }
  return http::cell_text(column, cell);
}

}  // namespace

result<std::vector<stored_row>> list_for_client(const client_query& query) {
  constexpr std::uint32_t rows_per_read = 10'000;
  const auto target = as_target(query);
  if (!target) return target.why();
  const auto& resource = resource_of(query.port.system(), query.from);
  const auto paged = http::parse_paging(*target, resource, nullptr, listed_rows_max, listed_rows_max, zone_for(query));
  if (!paged) return paged.why();
  const auto most = target->parameter("size") != nullptr ? paged->size : std::numeric_limits<std::size_t>::max();
  auto wanted = paged->to_request();
  wanted.count_limit = 0;
  for (std::vector<stored_row> all;;) {
    wanted.limit = static_cast<std::uint32_t>(std::min<std::size_t>(rows_per_read, most - all.size()));
    auto found = query.port.list(query.from, wanted);
    if (!found) return found.why();
    std::ranges::move(found->rows, std::back_inserter(all));
    if (!found->has_more || all.size() == most) return all;
    wanted.offset = 0;
    wanted.after = std::move(found->end);
  }
}

result<std::vector<totals_row>> totals_for_client(const client_query& query) {
  const auto target = as_target(query);
  if (!target) return target.why();
  const auto& resource = resource_of(query.port.system(), query.from);
  const auto asked = http::parse_totals(*target, resource, listed_rows_max, zone_for(query));
  if (!asked) return asked.why();
  const auto lines = read_totals(query.port, {query.from, listed_rows_max}, asked->query);
  if (!lines) return lines.why();
  const auto columns = columns_of(*resource.row, asked->query.by);
  std::vector<totals_row> all;
  for (const auto& line : http::page_of_lines(*lines, asked->paged)) {
    auto& row = all.emplace_back();
    for (std::size_t i = 0; i < columns.size(); ++i) row.emplace(columns[i].name, typed_value(columns[i], line[i]));
  }
  return all;
}

}  // namespace crema
