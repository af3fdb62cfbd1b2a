#include "http/resources/totals_body.hpp"

#include <algorithm>

#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

void append_total_cell(std::string& out, const totals_column& column, const total_cell& cell, time_format times) {
  const auto s = cell.value.view();
  if (s == scalar() || !(column.is_money || column.is_month)) {
    out += to_json_text(column.field, s, times);
  } else if (column.is_month) {
    append_json_text(out, cell_text(column, cell));
  } else {
    const auto total = money_in_cell(cell);
    out.append("{\"amount\":").append(std::to_string(total.amount)).append(",\"currency\":");
    append_json_text(out, total.currency);
    out += '}';
  }
}

}  // namespace

money money_in_cell(const total_cell& cell) {
  return {std::get<std::int64_t>(cell.value.view()), cell.currency.empty() ? std::string(no_currency) : cell.currency};
}

std::string cell_text(const totals_column& column, const total_cell& cell) {
  const auto s = cell.value.view();
  if (const auto* const text = std::get_if<std::string_view>(&s)) return std::string(*text);
  if (column.is_month) {
    const auto yyyymm = std::to_string(1'000'000 + std::get<std::int64_t>(s));  // the leading 1 keeps the zeros of an early year
    return yyyymm.substr(1, 4) + "-" + yyyymm.substr(5);
  }
  const auto json = to_json_text(column.field, s);
  return json.starts_with('"') ? json.substr(1, json.size() - 2) : json;
}

std::span<const totals_line> page_of_lines(std::span<const totals_line> lines, const paging& p) {
  const auto rest = lines.subspan(std::min<std::uint64_t>(p.number * p.size, lines.size()));
  return rest.first(std::min<std::size_t>(p.size, rest.size()));
}

result<std::string> totals_body(std::span<const totals_column> columns, std::span<const totals_line> lines, const paging& p,
                                std::string_view url, std::string_view query, time_format times) {
  std::string out = R"({"_embedded":{"totals":[)";
  for (const auto& line : page_of_lines(lines, p)) {
    if (out.size() > page_bytes_max) return page_too_large();
    out += out.ends_with('[') ? "{" : ",{";
    for (std::size_t i = 0; i < columns.size(); ++i) {
      out.append(i > 0 ? ",\"" : "\"").append(columns[i].name).append("\":");
      append_total_cell(out, columns[i], line[i], times);
    }
    out += '}';
  }
  out.append(R"(]},"_links":{)");
  append_link(out, "self", std::string(url) + (query.empty() ? "" : "?" + safe_in_json(query)));
  const page counted{.rows = {}, .total = lines.size(), .has_more = (p.number + 1) * p.size < lines.size()};
  for (const auto& link : page_links(url, query_without_page(query), p, counted)) append_link(out += ',', link.name, link.href);
  append_page_member(out.append("},"), p, counted);
  return out.append("}");
}

}  // namespace crema::http
