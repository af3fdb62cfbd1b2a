#include "http/resources/csv_format.hpp"

#include <algorithm>
#include <string_view>

#include <crema/calendar.hpp>
#include "core/encoding/spreadsheet_text.hpp"
#include "core/queries/declared_sums.hpp"
#include "http/message/representation.hpp"
#include "http/resources/totals_body.hpp"

namespace crema::http {

namespace {

// Keeps the T between date and time. With a space instead, LibreOffice 7.4 reads the cell as text, and not as a time.
std::string local_time_cell(std::int64_t ms, const std::string& time_zone) {
  const auto text = to_iso_text(to_local({ms}, time_zone));
  return text.substr(0, text.find('.'));
}

// Replaces the separator after the last cell.
void end_csv_line(std::string& out) { out.replace(out.size() - 1, 1, "\r\n"); }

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
  const auto mark = media_parameter(accept, "bom").value_or("true");
  if (mark != "true" && mark != "false") return rejection::invalid("Accept", "The parameter 'bom' must be 'true' or 'false'.");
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
  format.has_byte_order_mark_ = mark == "true";
  return format;
}

void csv_format::omit_unused(const record_type& row, const finder_declaration& sum) {
  for (std::size_t at = 0; at < row.fields.size(); ++at)
    if (!is_in_sum(row, sum, at))
      std::erase_if(table_.columns, [&](const auto& c) { return !c.is_key() && c.path.front() == &row.fields[at]; });
}

void csv_format::begin_file(std::string& out) const {
  if (has_byte_order_mark_) out += "\xEF\xBB\xBF";
}

void csv_format::append_names(std::string& out) const {
  begin_file(out);
  std::set<std::string> taken;
  for (const auto& c : table_.columns) append_cell(out, distinct_name(c.prefix + c.name, taken));
  end_csv_line(out);
}

void csv_format::append_row(std::string& out, const stored_row& row) const {
  table_.for_each_line(row.id, row.row, [&](const flat_table::line& line) {
    for (const auto& c : table_.columns) append_cell(out, cell_of(line, c));
    end_csv_line(out);
  });
}

void csv_format::append_names(std::string& out, std::span<const totals_column> columns) const {
  begin_file(out);
  for (const auto& c : columns) {
    append_cell(out, c.is_money ? c.name + ".amount" : c.name);
    if (c.is_money) append_cell(out, c.name + ".currency");
  }
  end_csv_line(out);
}

void csv_format::append_totals(std::string& out, std::span<const totals_column> columns, const totals_line& line) const {
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const auto& c = columns[i];
    const auto s = line[i].value.view();
    if (!c.is_money) {
      append_cell(out, s == scalar() ? "" : plain_cell(c.field, s, cell_text(c, line[i])));
      continue;
    }
    const auto total = s == scalar() ? std::nullopt : std::optional(money_in_cell(line[i]));
    append_cell(out, total ? number_cell(in_major_units(*total)) : "");
    append_cell(out, total ? total->currency : "");
  }
  end_csv_line(out);
}

std::string csv_format::cell_of(const flat_table::line& line, const flat_table::column& c) const {
  auto cell = line.text(c);
  if (!cell) return {};
  if (c.is == flat_table::role::plain) return plain_cell(*c.path.back(), line.get(c), std::move(*cell));
  return c.is == flat_table::role::amount ? number_cell(std::move(*cell)) : std::move(*cell);
}

// `text` is the value `s` as plain text.
std::string csv_format::plain_cell(const field_spec& f, const scalar& s, std::string text) const {
  if (f.kind == field_kind::text) return to_spreadsheet_text(text, f.format != nullptr);
  if (f.kind == field_kind::time && has_local_times_) return local_time_cell(std::get<std::int64_t>(s), time_zone_);
  return f.kind == field_kind::decimal ? number_cell(std::move(text)) : std::move(text);
}

std::string csv_format::number_cell(std::string text) const {
  if (has_decimal_comma_) std::ranges::replace(text, '.', ',');
  return text;
}

// Quotes a cell that contains a comma, a semicolon or a tab. A spreadsheet may split at any of these, whichever separator the file uses.
// An import keeps spaces at the ends of a cell only inside quotes.
void csv_format::append_cell(std::string& out, std::string_view text) const {
  if (text.find_first_of(",;\t\"\r\n") == std::string_view::npos && !text.starts_with(' ') && !text.ends_with(' '))
    out += text;
  else
    out += enclosed(text, '"');
  out += has_decimal_comma_ ? ';' : ',';
}

}  // namespace crema::http
