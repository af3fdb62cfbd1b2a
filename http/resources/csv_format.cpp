#include "http/resources/csv_format.hpp"

#include <algorithm>
#include <string_view>

#include <crema/money.hpp>
#include "base/calendar/utc_offset.hpp"

namespace crema::http {

namespace {

constexpr std::string_view end_of_line = "\r\n";

bool has_column(const field_spec& f) { return !f.hidden && !f.sparse; }

std::string in_major_units(const money& m) {
  if (m.currency == no_currency) return std::to_string(m.amount);
  const auto text = to_text(m);
  return text.substr(0, text.find(' '));
}

// With a blank in place of the T, LibreOffice 7.4 reads a text.
std::string time_cell(timestamp t, const csv_format& format) {
  if (format.times == time_format::rfc3339) return to_iso_text(t, format.times);
  const auto text = to_iso_text({t.ms + utc_offset_ms(format.time_zone, t.ms)}, format.times);
  return text.substr(0, text.find('.'));
}

// A spreadsheet reads digits as a number, also in quotes: it drops a leading 0 or +, and rounds a long one. ="010" stays a text, and is a
// harmless formula because it has no quote inside. Any other text that would be a formula gets an apostrophe.
std::string text_cell(const field_spec& f, const std::string& text) {
  constexpr std::string_view begin_formulas = "=+-@\t\r";
  constexpr std::size_t shown_digits_max = 11;
  if (text.empty()) return text;
  const bool is_at_risk = f.format != nullptr || text[0] == '0' || text[0] == '+' || text.size() > shown_digits_max;
  if (is_at_risk && text.find_first_not_of("0123456789+-(). ") == std::string::npos) return "=\"" + text + "\"";
  return begin_formulas.find(text[0]) == std::string_view::npos ? text : "'" + text;
}

// The JSON of a list. Its amounts and times are written as in the other cells.
std::string json_cell(const field_spec& f, const scalar& s, const csv_format& format) {
  const auto* const number = std::get_if<std::int64_t>(&s);
  if (number != nullptr && f.kind == field_kind::time) return '"' + time_cell({*number}, format) + '"';
  const auto* const inner = std::get_if<nested>(&s);
  if (inner == nullptr) return to_json_text(f, s, format.times);
  if (f.is_money) {
    const auto& m = *static_cast<const money*>(inner->object);
    return R"({"amount":)" + in_major_units(m) + R"(,"currency":")" + m.currency + "\"}";
  }
  std::string parts;
  const auto add = [&](const std::string& part) { parts.append(parts.empty() ? "" : ",").append(part); };
  if (f.kind == field_kind::list) {
    const auto& item = f.parts.front();
    for (std::size_t i = 0; i < inner->size(); ++i) add(json_cell(item, item.get(inner->holder_at(i)), format));
    return "[" + parts + "]";
  }
  for (const auto& part : f.parts)
    if (const auto held = part.get(inner->object); !part.hidden && (!part.sparse || held != scalar()))
      add('"' + std::string(part.name) + "\":" + json_cell(part, held, format));
  return "{" + parts + "}";
}

std::string cell_of(const field_spec& f, const void* object, const csv_format& format) {
  const auto s = object == nullptr ? scalar() : f.get(object);
  if (s == scalar()) return {};
  if (f.kind == field_kind::time) return time_cell({std::get<std::int64_t>(s)}, format);
  if (f.kind == field_kind::text) return text_cell(f, std::string(std::get<std::string_view>(s)));
  return f.kind == field_kind::list ? json_cell(f, s, format) : to_text(f, object, format.times);
}

void append_cell(std::string& out, std::string_view text) {
  const auto* const quote = text.find_first_of(",;\t\"\r\n") == std::string_view::npos ? "" : "\"";  // a spreadsheet may split at ; and tab
  out.append(",").append(quote);
  for (const char c : text) out.append(c == '"' ? 2 : 1, c);
  out.append(quote);
}

// A record has a column for each of its fields, "price.amount".
void append_column_names(std::string& out, const field_list& fields, const std::string& outer) {
  for (const auto& f : fields) {
    if (!has_column(f)) continue;
    if (f.kind == field_kind::record)
      append_column_names(out, f.parts, outer + std::string(f.name) + ".");
    else
      out.append(",").append(outer).append(f.name);
  }
}

// `object`: nullptr for a record that is null.
void append_cells(std::string& out, const field_list& fields, const void* object, const csv_format& format) {
  for (const auto& f : fields) {
    if (!has_column(f)) continue;
    const auto s = object == nullptr ? scalar() : f.get(object);
    if (f.kind != field_kind::record) {
      append_cell(out, cell_of(f, object, format));
    } else if (f.is_money && s != scalar()) {
      const auto& m = *static_cast<const money*>(std::get<nested>(s).object);
      append_cell(out, in_major_units(m));
      append_cell(out, m.currency);
    } else {
      append_cells(out, f.parts, s == scalar() ? nullptr : std::get<nested>(s).object, format);
    }
  }
}

}  // namespace

void csv_format::append_names(std::string& out, const record_type& type) {
  out += "id";
  append_column_names(out, type.fields, {});
  out += end_of_line;
}

void csv_format::append_row(std::string& out, const stored_row& row) const {
  out += std::to_string(row.id);
  append_cells(out, row.row.type().fields, row.row.data(), *this);
  out += end_of_line;
}

}  // namespace crema::http
