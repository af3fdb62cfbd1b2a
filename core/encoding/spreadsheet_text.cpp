#include "core/encoding/spreadsheet_text.hpp"

namespace crema {

namespace {

// Whether the first character of `text` that is not among `skipped` is among `wanted`.
bool leads_to(std::string_view text, std::string_view skipped, std::string_view wanted) {
  const auto first = text.find_first_not_of(skipped);
  return first != std::string_view::npos && wanted.find(text[first]) != std::string_view::npos;
}

// Whether a spreadsheet could evaluate the text from `at` on as a formula. A spreadsheet that splits the file at another separator ignores
// the cell's quotes, so a cell may also begin after any separator inside the text. It then drops the quotes with which such a part begins.
// Apostrophes are skipped too, so that the reader can tell the text's own apostrophe from an added one.
bool needs_apostrophe(std::string_view text, std::size_t at) {
  if (at == 0 && leads_to(text, "'", "\t\r")) return true;
  return (at == 0 || leads_to(text.substr(at - 1, 1), "", ",;\t\r\n")) && leads_to(text.substr(at), "\"'", "=+-@");
}

constexpr byte_set parts_of_numbers("0123456789+-(). "), beginnings_of_formulas("=+-@\t\r");

// Such a text contains no quote, so it is harmless inside the formula ="…".
bool fits_into_formula(std::string_view text) { return is_spelling_of_null(text) || parts_of_numbers.has_all_of(text); }

}  // namespace

// A spreadsheet reads a string of digits as a number, even in quotes: it drops a leading 0 or +, and rounds a long number. So such a text
// is written as ="010", which stays a text. The same form keeps an import from reading the text NULL as null.
void append_spreadsheet_text(text_appender& out, std::string_view text, bool is_code) {
  constexpr std::size_t shown_digits_max = 11;
  if (text.empty()) return;
  const bool is_at_risk = is_code || text[0] == '0' || text[0] == '+' || text.size() > shown_digits_max || is_spelling_of_null(text);
  if (is_at_risk && fits_into_formula(text)) return void(out.append("=\"").append(text).push_back('"'));
  if (!beginnings_of_formulas.has_any_of(text)) return void(out.append(text));
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (needs_apostrophe(text, at)) out.push_back('\'');
    out.push_back(text[at]);
  }
}

std::string from_spreadsheet_text(std::string_view cell, bool is_from_export) {
  if (cell.size() >= 3 && cell.starts_with("=\"") && cell.ends_with('"'))
    if (const auto inner = cell.substr(2, cell.size() - 3); fits_into_formula(inner)) return std::string(inner);
  if (!is_from_export) return std::string(cell);
  std::string text;
  for (std::size_t at = 0; at < cell.size(); ++at)
    if (cell[at] != '\'' || !needs_apostrophe(cell, at)) text += cell[at];
  return text;
}

}  // namespace crema
