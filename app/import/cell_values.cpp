#include "app/import/cell_values.hpp"

#include <algorithm>
#include <utility>

#include <crema/money.hpp>
#include <crema/text.hpp>
#include "core/base/text/case_folding.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/encoding/spreadsheet_text.hpp"
#include "core/values/currency_codes.hpp"

namespace crema::csv {

namespace {

rejection unfit(std::string why) { return rejection::invalid({}, std::move(why)); }

json_value json_string(std::string_view text) {
  json_value v;
  append_json_text(v.text, text);
  return v;
}

bool is_listed(std::string_view words, std::string_view word) {
  return word.find(' ') == std::string_view::npos &&
         (" " + std::string(words) + " ").find(" " + std::string(word) + " ") != std::string::npos;
}

result<json_value> boolean_of(std::string_view cell) {
  const auto word = case_folded(cell);
  if (is_listed("true t yes y on 1 -1 wahr ja j 참 예 네", word)) return json_value{"true"};
  if (is_listed("false f no n off 0 falsch nein 거짓 아니요 아니오", word)) return json_value{"false"};
  return unfit("is neither true nor false. Write true or false, yes or no, or 1 or 0.");
}

// An unknown value is passed on, because the check of the command lists the valid ones.
json_value literal_of(const field_spec& f, std::string_view cell) {
  const auto is_meant = [wanted = comparable(cell)](std::string_view literal) { return comparable(literal) == wanted; };
  return json_string(std::ranges::count_if(f.literals, is_meant) == 1 ? *std::ranges::find_if(f.literals, is_meant) : cell);
}

result<json_value> integer_of(std::string_view cell, const conventions& file) {
  if (const auto plain = number_from<std::int64_t>(cell)) return json_value{std::to_string(*plain)};
  const auto n = read_number(cell, file.marks, false);
  if (!n) return n.why();
  if (n->has_exponent) return unfit("has an exponent, so a spreadsheet may have dropped digits. Format the column as a whole number.");
  std::int64_t whole = 0;
  const auto status = parse_integer(n->plain, whole);
  if (status == parse_status::out_of_range) return unfit("is too large.");
  if (status != parse_status::ok || !n->unit.empty()) return unfit("is not a whole number.");
  return json_value{std::to_string(whole)};
}

result<decimal> exact(const number& n) {
  decimal d;
  switch (parse_decimal(n.plain, d)) {
    case parse_status::ok: return d;
    case parse_status::too_precise: return unfit("has more than six decimal places. Round it in the file.");
    case parse_status::out_of_range: return unfit("is too large.");
    case parse_status::malformed: break;
  }
  return unfit("is not a number.");
}

result<json_value> decimal_of(std::string_view cell, const conventions& file) {
  auto n = read_number(cell, file.marks, file.is_comma_separated);
  if (!n) return n.why();
  if (!n->unit.empty() && (n->unit != "%" || n->has_exponent)) return unfit("is not a number.");
  if (n->unit == "%") n->plain += "e-2";
  const auto d = exact(*n);
  if (!d) return d.why();
  json_value v;
  append_text(v.text, *d);
  return v;
}

std::string upper_case(std::string_view code) {
  std::string upper(code);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

bool is_any_currency(std::string_view code) { return is_currency_code(code) || is_listed(withdrawn_currency_codes, code); }

// The currencies that the text beside an amount can mean, separated by spaces.
std::string currencies_of_unit(std::string_view unit) {
  constexpr std::pair<std::string_view, std::string_view> symbols[] = {{"€", "EUR"},
                                                                       {"₩", "KRW"},
                                                                       {"￦", "KRW"},
                                                                       {"원", "KRW"},
                                                                       {"DM", "DEM"},
                                                                       {"\\", "KRW JPY"},
                                                                       {"US$", "USD"},
                                                                       {"£", "GBP EGP FKP GIP SHP"},
                                                                       {"¥", "JPY CNY"},
                                                                       {"￥", "JPY CNY"},
                                                                       {"$", "USD ARS AUD BRL CAD CLP COP HKD MXN NZD SGD TWD"}};
  const auto* const symbol = std::ranges::find(symbols, unit, [](const auto& s) { return s.first; });
  if (symbol != std::end(symbols)) return std::string(symbol->second);
  return is_any_currency(upper_case(unit)) ? upper_case(unit) : "";
}

result<std::string> currency_of(const number& n, std::string currency) {
  auto possible = n.unit.empty() ? std::string() : currencies_of_unit(n.unit);
  if (!n.unit.empty() && possible.empty()) return unfit("is not an amount of money.");
  if (currency.empty() && possible.size() == 3) return possible;
  if (currency.empty()) return rejection::conflict("has no currency. Add --currency, such as --currency USD, or a column 'currency'.");
  if (!is_any_currency(currency)) return unfit("has the currency " + in_quotes(currency) + ", which is not a code such as EUR.");
  if (!possible.empty() && !is_listed(possible, currency)) return unfit("is not in " + currency + ", which the row or --currency names.");
  return currency;
}

result<json_value> money_of(std::string_view cell, std::string_view given_currency, const conventions& file) {
  if (given_currency == no_currency && cell == "0") return json_value{};  // as an export writes an amount that was never set
  const auto code = upper_case(trimmed(given_currency));
  // The comma of 12,000 won in a file with commas as separators is no decimal mark, because the won has no decimals.
  const bool groups_with_commas = file.is_comma_separated && !file.marks.known() && !file.marks.has_seen_comma() && !code.empty() &&
                                  minor_digits(code) == 0 && cell.find(',') != std::string_view::npos;
  const auto n =
      read_number(cell, groups_with_commas ? decimal_marks('.') : file.marks, file.is_comma_separated && minor_digits(code) == 3);
  if (!n) return n.why();
  const auto currency = currency_of(*n, code);
  if (!currency) return currency.why();
  const auto major = exact(*n);
  if (!major) return major.why();
  constexpr std::int64_t minor_units[] = {1, 10, 100, 1000};
  const auto amount = multiply(*major, minor_units[minor_digits(*currency)]);
  if (!amount) return unfit("is too large.");
  if (amount->millionths != 0) return unfit("has more decimal places than " + *currency + ". Round it in the file.");
  return json_value{R"({"amount":)" + std::to_string(amount->whole) + R"(,"currency":")" + *currency + "\"}"};
}

}  // namespace

void conventions::learn_from(const field_spec& f, std::string_view cell) {
  if (f.kind == field_kind::integer || f.kind == field_kind::decimal || f.is_money) marks.learn_from(trimmed(cell));
  if (f.kind == field_kind::date || f.kind == field_kind::time) dates.learn_from(trimmed(cell));
}

std::string comparable(std::string_view name) {
  auto folded = case_folded(name);
  std::erase_if(folded, [](char c) { return std::string_view(" \t\r\n_-.").find(c) != std::string_view::npos; });
  return folded;
}

// A person may be called Null, and a text may consist of blanks.
bool is_null(const field_spec& f, std::string_view cell) {
  if (f.kind == field_kind::text) return cell.empty() || is_spelling_of_null(cell);
  cell = trimmed(cell);
  return cell.empty() || is_spelling_of_null(cell) || (f.kind != field_kind::literal && (cell == "null" || cell == "Null"));
}

result<json_value> value_of(const field_spec& f, std::string_view cell, std::string_view currency, const conventions& file) {
  if (f.kind == field_kind::text) return json_string(from_spreadsheet_text(cell, file.is_export));
  const auto unwrapped = from_spreadsheet_text(trimmed(cell), false);
  switch (f.kind) {
    case field_kind::integer: return integer_of(unwrapped, file);
    case field_kind::decimal: return decimal_of(unwrapped, file);
    case field_kind::boolean: return boolean_of(unwrapped);
    case field_kind::literal: return literal_of(f, unwrapped);
    case field_kind::date: {
      const auto date = read_date(unwrapped, file.dates);
      return date ? result<json_value>(json_string(*date)) : date.why();
    }
    case field_kind::time: {
      const auto at = read_instant(unwrapped, file.dates);
      return at ? result<json_value>(json_value{json_string(at->text).text, at->uses_zone}) : at.why();
    }
    default: return money_of(unwrapped, currency, file);
  }
}

result<json_value> value_of_null(const field_spec& f) {
  const bool may_be_empty = f.kind == field_kind::text && f.min_length == 0 && f.format == nullptr && f.sanitize == nullptr;
  if (f.omittable) return json_value{};
  if (f.nullable && !f.required) return json_value{"null"};
  if (may_be_empty) return json_string("");
  if (f.required) return unfit("is mandatory");
  // Such a text stays empty, and such a date is shown as null.
  if (f.stored_default == (f.kind == field_kind::date ? scalar(std::int64_t{0}) : scalar(std::string_view()))) return json_value{};
  return unfit("is not a std::optional");
}

}  // namespace crema::csv
