#include "app/import/number_cells.hpp"

#include <algorithm>
#include <utility>

#include "core/base/text/text.hpp"

namespace crema::csv {

namespace {

constexpr std::string_view number_digits = "0123456789", number_marks = ".,";

struct written_number {
  bool is_negative = false;
  std::string body{};  // digits, points, commas, and a space for any other separator of thousands
  std::string exponent{}, unit{};
};

// Replaces the typographic blanks, apostrophes and minus signs that number formats use.
std::string with_plain_signs(std::string_view cell) {
  std::string plain;
  for (std::size_t at = 0; at < cell.size();) {
    const auto from = at;
    const auto c = take_character(cell, at);
    if (c == U'\u00A0' || c == U'\u202F' || c == U'\u2009' || c == U'\u2019' || c == U'\'')
      plain += ' ';
    else
      plain += c == U'\u2212' ? "-" : cell.substr(from, at - from);
  }
  return plain;
}

std::optional<written_number> split_number(std::string_view cell) {
  auto text = with_plain_signs(cell);
  // Accountants write a dash for no cents, as in 12,-, and beside a currency for zero.
  if (const auto last = text.find_last_of(number_digits); last != text.npos) {
    if (text.compare(last + 1, 2, ",-") == 0 || text.compare(last + 1, 2, ".-") == 0) text[last + 2] = '0';
  } else if (trimmed(text).size() > 1 && std::ranges::count(text, '-') == 1) {
    std::ranges::replace(text, '-', '0');
  }
  auto first = text.find_first_of(number_digits);
  if (first == std::string::npos) return std::nullopt;
  if (first > 0 && number_marks.find(text[first - 1]) != std::string_view::npos) --first;
  const auto end = text.find_last_of(number_digits) + 1;
  written_number n{.body = text.substr(first, end - first)};
  if (const auto e = n.body.find_first_of("eE"); e != std::string::npos) {
    n.exponent = n.body.substr(e);
    n.body.resize(e);
  }
  std::string signs;
  for (const char c : text.substr(0, first) + text.substr(end))
    if (c != ' ') (std::string_view("+-()").find(c) != std::string_view::npos ? signs : n.unit) += c;
  n.is_negative = signs == "-" || signs == "()";
  if ((!n.is_negative && !signs.empty() && signs != "+") || n.body.find_first_not_of("0123456789., ") != std::string::npos)
    return std::nullopt;
  return n;
}

char other_mark(char mark) { return mark == '.' ? ',' : '.'; }

// The decimal mark that the number itself shows. Returns nullopt if it has no mark, or one mark that could separate thousands.
std::optional<char> own_mark(const written_number& n) {
  const auto last = n.body.find_last_of(number_marks);
  if (last == std::string::npos) return std::nullopt;
  const char mark = n.body[last];
  if (n.body.find(mark) != last) return other_mark(mark);
  const bool fits_thousands = n.body.size() - last == 4 && last >= 1 && last <= 3 && n.body.front() != '0' && n.exponent.empty() &&
                              n.body.find_first_not_of(number_digits) == last;
  return fits_thousands ? std::nullopt : std::optional(mark);
}

// Returns nullopt if the other marks do not separate groups of three digits before the decimal mark.
std::optional<std::string> plain_number(const written_number& n, char mark) {
  const auto point = std::min(n.body.find(mark), n.body.size());
  const auto whole = std::string_view(n.body).substr(0, point),
             fraction = std::string_view(n.body).substr(std::min(point + 1, n.body.size()));
  if (fraction.find_first_not_of(number_digits) != std::string_view::npos) return std::nullopt;
  const bool has_groups = whole.find_first_not_of(number_digits) != std::string_view::npos;
  if (has_groups && (whole.size() % 4 == 0 || whole.front() == '0')) return std::nullopt;
  std::string plain = n.is_negative ? "-0" : "0";
  for (std::size_t at = 0; at < whole.size(); ++at) {
    const bool is_digit = number_digits.find(whole[at]) != std::string_view::npos;
    if (is_digit == (has_groups && (whole.size() - at) % 4 == 0)) return std::nullopt;
    if (is_digit) plain += whole[at];
  }
  if (!fraction.empty()) plain.append(".").append(fraction);
  return plain + n.exponent;
}

}  // namespace

void decimal_marks::learn_from(std::string_view cell) {
  if (cell.find_first_of(number_marks) == std::string_view::npos) return;
  const auto n = split_number(cell);
  if (const auto mark = n ? own_mark(*n) : std::nullopt; mark && plain_number(*n, *mark)) (*mark == '.' ? has_point_ : has_comma_) = true;
}

std::optional<char> decimal_marks::known() const noexcept {
  if (given_ || has_point_ == has_comma_) return given_;
  return has_point_ ? '.' : ',';
}

result<number> read_number(std::string_view cell, const decimal_marks& marks, bool prefers_point) {
  auto n = split_number(cell);
  if (!n) return rejection::invalid({}, "is not a number.");
  auto mark = marks.given() ? marks.given() : own_mark(*n);
  if (!mark) mark = marks.known();
  const bool has_comma = n->body.find(',') != std::string::npos, has_point = n->body.find('.') != std::string::npos;
  if (!mark && (has_comma || (has_point && (!prefers_point || marks.has_seen_comma()))))
    return rejection::conflict(
        "is ambiguous, because its mark may separate thousands or decimals. Add --decimal-mark point or --decimal-mark comma.");
  auto plain = plain_number(*n, mark.value_or('.'));
  if (!plain) return rejection::invalid({}, marks.given() ? "is not a number with the given --decimal-mark." : "is not a number.");
  return number{std::move(*plain), std::move(n->unit), !n->exponent.empty()};
}

}  // namespace crema::csv
