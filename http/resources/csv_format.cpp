#include "http/resources/csv_format.hpp"

#include <algorithm>
#include <string_view>

#include "core/encoding/spreadsheet_text.hpp"
#include "core/reads/declared_sums.hpp"
#include "core/values/local_times.hpp"
#include "http/message/representation.hpp"
#include "http/resources/totals_body.hpp"

namespace crema::http {

namespace {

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

// Writes cells without an allocation for each, because an export has millions of them.
class csv_format::line_writer {
 public:
  line_writer(const csv_format& format, std::string& out) : format_(format), out_(out), local_(format.time_zone_) {}

  void begin_file() {
    if (format_.has_byte_order_mark_) out_.append("\xEF\xBB\xBF");
  }
  void end_line() {
    out_.append("\r\n");
    is_first_cell_ = true;
  }
  void flush() { out_.flush(); }

  // Quotes a cell that contains a comma, a semicolon or a tab. A spreadsheet may split at any of these, whichever separator the file uses.
  // An import keeps spaces at the ends of a cell only inside quotes.
  void add_text(std::string_view text) {
    static constexpr byte_set need_quotes(",;\t\"\r\n");
    auto& out = begin_cell();
    if (!need_quotes.has_any_of(text) && !text.starts_with(' ') && !text.ends_with(' ')) return void(out.append(text));
    out.push_back('"');
    for (const char c : text) {
      if (c == '"') out.push_back(c);
      out.push_back(c);
    }
    out.push_back('"');
  }

  void add_number(std::string text) {
    if (format_.has_decimal_comma_) std::ranges::replace(text, '.', ',');
    add_text(text);
  }

  // A local time keeps the T between date and time. With a space instead, LibreOffice 7.4 reads the cell as text, and not as a time.
  void add_value(const field_spec& f, const scalar& s) {
    if (std::holds_alternative<std::monostate>(s)) return void(begin_cell());
    if (f.kind == field_kind::time && format_.has_local_times_)
      return append_up_to_seconds(begin_cell(), local_.of({std::get<std::int64_t>(s)}));
    if (f.kind != field_kind::text && f.kind != field_kind::literal && f.kind != field_kind::decimal)
      return append_plain_text(begin_cell(), f, s);
    cell_.clear();
    text_appender cell(cell_);
    f.kind == field_kind::text ? append_spreadsheet_text(cell, std::get<std::string_view>(s), f.format != nullptr)
                               : append_plain_text(cell, f, s);
    f.kind == field_kind::decimal ? add_number(cell.flush()) : add_text(cell.flush());
  }

  [[gnu::flatten]] void add_line(const flat_table::line& line) {
    for (const auto& c : format_.table_.columns) {
      if (c.is_key())
        begin_cell().append_number(line.levels[c.depth].key);
      else if (c.is == flat_table::role::plain)
        add_value(*c.path.back(), line.get(c));
      else if (c.is == flat_table::role::amount)
        add_number(line.text(c).value_or(""));
      else
        add_text(line.text(c).value_or(""));
    }
    end_line();
  }

  void add_total(const totals_column& c, const total_cell& cell) {
    const auto s = cell.value.view();
    if (!c.is_money) return c.is_month && s != scalar() ? add_text(cell_text(c, cell)) : add_value(c.field, s);
    const auto total = s == scalar() ? std::nullopt : std::optional(money_in_cell(cell));
    add_number(total ? in_major_units(*total) : "");
    add_text(total ? total->currency : "");
  }

 private:
  text_appender& begin_cell() {
    if (!std::exchange(is_first_cell_, false)) out_.push_back(format_.has_decimal_comma_ ? ';' : ',');
    return out_;
  }

  const csv_format& format_;
  text_appender out_;
  local_times local_;
  std::string cell_;
  bool is_first_cell_ = true;
};

void csv_format::append_names(std::string& out) const {
  line_writer file(*this, out);
  file.begin_file();
  std::set<std::string> taken;
  for (const auto& c : table_.columns) file.add_text(distinct_name(c.prefix + c.name, taken));
  file.end_line();
  file.flush();
}

void csv_format::append_rows(std::string& out, std::span<const stored_row> rows) const {
  line_writer file(*this, out);
  for (const auto& row : rows) table_.for_each_line(row.id, row.row, [&file](const flat_table::line& line) { file.add_line(line); });
  file.flush();
}

void csv_format::append_names(std::string& out, std::span<const totals_column> columns) const {
  line_writer file(*this, out);
  file.begin_file();
  for (const auto& c : columns) {
    file.add_text(c.is_money ? c.name + ".amount" : c.name);
    if (c.is_money) file.add_text(c.name + ".currency");
  }
  file.end_line();
  file.flush();
}

void csv_format::append_totals(std::string& out, std::span<const totals_column> columns, std::span<const totals_line> lines) const {
  line_writer file(*this, out);
  for (const auto& line : lines) {
    for (std::size_t i = 0; i < columns.size(); ++i) file.add_total(columns[i], line[i]);
    file.end_line();
  }
  file.flush();
}

}  // namespace crema::http
