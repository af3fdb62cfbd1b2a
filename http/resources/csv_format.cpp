#include "http/resources/csv_format.hpp"

#include <algorithm>
#include <string_view>

#include <crema/calendar.hpp>
#include "http/message/representation.hpp"

namespace crema::http {

namespace {

// Keeps the T between date and time. With a space instead, LibreOffice 7.4 reads the cell as text, and not as a time.
std::string local_time_cell(std::int64_t ms, const std::string& time_zone) {
  const auto text = to_iso_text(to_local({ms}, time_zone));
  return text.substr(0, text.find('.'));
}

// A spreadsheet reads a string of digits as a number, even in quotes: it drops a leading 0 or +, and rounds a long number. So such a text
// is written as ="010", which stays a text. That formula is harmless, because the text contains no quote. Any other text that a spreadsheet
// would evaluate as a formula is prefixed with an apostrophe.
std::string text_cell(const field_spec& f, const std::string& text) {
  constexpr std::string_view begin_formulas = "=+-@\t\r";
  constexpr std::size_t shown_digits_max = 11;
  if (text.empty()) return text;
  const bool is_at_risk = f.format != nullptr || text[0] == '0' || text[0] == '+' || text.size() > shown_digits_max;
  if (is_at_risk && text.find_first_not_of("0123456789+-(). ") == std::string::npos) return "=\"" + text + "\"";
  return begin_formulas.find(text[0]) == std::string_view::npos ? text : "'" + text;
}

rejection unknown_list(const std::vector<flat_table>& tables) {
  std::string lists;
  for (const auto& table : tables) lists.append(lists.empty() ? "" : ", ").append(table.list);
  return rejection::invalid("Accept", "The parameter 'items' must name a list" +
                                          (lists.empty() ? ", and these rows have none; leave it out." : ": " + lists + "."));
}

}  // namespace

result<csv_format> csv_format::of(const record_type& row, std::string_view accept, std::string_view time_zone) {
  const auto sign = media_parameter(accept, "decimal").value_or("point");
  if (sign != "point" && sign != "comma") return rejection::invalid("Accept", "The parameter 'decimal' must be 'point' or 'comma'.");
  auto tables = flat_tables_of(row);
  const auto table = std::ranges::find(tables, std::string(media_parameter(accept, "items").value_or("")), &flat_table::list);
  if (table == tables.end()) return unknown_list(tables);
  // If the file has one line for each item of a list, the row's own fields are repeated on each line. Omit the amounts among those fields,
  // because a sum in a spreadsheet would count them once per item. Integers are kept, because they may identify the row.
  std::erase_if(table->columns, [&](const auto& c) {
    return table->repeats(c) && !c.is_key() && (c.is != flat_table::role::plain || c.holds(field_kind::decimal));
  });
  csv_format format;
  format.table_ = std::move(*table);
  format.time_zone_ = time_zone;
  format.has_local_times_ = !equal_ignoring_case(media_parameter(accept, "times").value_or(""), "rfc3339");
  format.has_decimal_comma_ = sign == "comma";
  return format;
}

void csv_format::omit_unused(const record_type& row, const finder_declaration& sum) {
  for (std::size_t at = 0; at < row.fields.size(); ++at)
    if (!is_in_sum(row, sum, at))
      std::erase_if(table_.columns, [&](const auto& c) { return !c.is_key() && c.path.front() == &row.fields[at]; });
}

void csv_format::append_names(std::string& out) const {
  std::set<std::string> taken;
  for (const auto& c : table_.columns) append_cell(out, c, distinct_name(c.prefix + c.name, taken));
}

void csv_format::append_row(std::string& out, const stored_row& row) const {
  table_.for_each_line(row.id, row.row, [&](const flat_table::line& line) {
    for (const auto& c : table_.columns) append_cell(out, c, cell_of(line, c));
  });
}

std::string csv_format::cell_of(const flat_table::line& line, const flat_table::column& c) const {
  auto cell = line.text(c);
  if (!cell) return {};
  if (c.holds(field_kind::text)) return text_cell(*c.path.back(), *cell);
  if (c.holds(field_kind::time) && has_local_times_) return local_time_cell(std::get<std::int64_t>(line.get(c)), time_zone_);
  if (has_decimal_comma_ && (c.is == flat_table::role::amount || c.holds(field_kind::decimal))) std::ranges::replace(*cell, '.', ',');
  return std::move(*cell);
}

// Quotes a cell that contains a comma, a semicolon or a tab. A spreadsheet may split at any of these, whichever separator the file uses.
void csv_format::append_cell(std::string& out, const flat_table::column& c, std::string_view text) const {
  if (text.find_first_of(",;\t\"\r\n") == std::string_view::npos)
    out += text;
  else
    out += enclosed(text, '"');
  if (&c == &table_.columns.back())
    out += "\r\n";
  else
    out += has_decimal_comma_ ? ';' : ',';
}

}  // namespace crema::http
