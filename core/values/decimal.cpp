#include <crema/decimal.hpp>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <limits>
#include <optional>
#include <stdexcept>

#include "core/base/text/text.hpp"
#include "core/values/rounding.hpp"

namespace crema {

namespace {

constexpr int decimal_places = 6;
constexpr int int128_digits = 38;                   // an int128 can hold any number with this many digits
constexpr std::size_t double_digits = 17;           // enough to distinguish any two doubles
constexpr std::int64_t exponent_limit = 1'000'000;  // exceeds the digit count of the longest input

bool fits_64_bits(int128 v) { return v >= std::numeric_limits<std::int64_t>::min() && v <= std::numeric_limits<std::int64_t>::max(); }

std::string_view take_digits(std::string_view& text) noexcept {
  const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

// The number digits × 10^exponent. `digits` has no leading or trailing zeros, and is empty for the number zero.
struct parts {
  bool negative = false;
  std::string digits;
  std::int64_t exponent = 0;
};

// Clamps the exponent to `exponent_limit`.
bool take_exponent(std::string_view& text, std::int64_t& out) {
  if (!take(text, 'e') && !take(text, 'E')) return true;
  const bool negative = take(text, '-');
  if (!negative) (void)take(text, '+');
  const auto digits = take_digits(text);
  for (const char c : digits) out = std::min(exponent_limit, out * 10 + (c - '0'));
  if (negative) out = -out;
  return !digits.empty();
}

bool split(std::string_view text, parts& out) {
  out.negative = take(text, '-');
  if (!out.negative) (void)take(text, '+');
  out.digits = take_digits(text);
  if (out.digits.empty()) return false;
  const bool has_point = take(text, '.');
  const auto fraction = take_digits(text);
  if ((has_point && fraction.empty()) || !take_exponent(text, out.exponent) || !text.empty()) return false;
  out.digits.append(fraction);
  out.exponent -= std::ssize(fraction);
  out.digits.erase(0, out.digits.find_first_not_of('0'));
  for (; out.digits.ends_with('0'); ++out.exponent) out.digits.pop_back();
  return true;
}

// Converts the number to an integer in units of 10^-places.
parse_status scale(const parts& p, int places, int128& out) {
  out = 0;
  if (p.digits.empty()) return parse_status::ok;
  const auto zeros = p.exponent + places;
  if (zeros < 0) return parse_status::too_precise;
  if (static_cast<std::int64_t>(p.digits.size()) + zeros > int128_digits) return parse_status::out_of_range;
  for (const char c : p.digits) out = out * 10 + (c - '0');
  for (auto i = zeros; i > 0; --i) out *= 10;
  if (p.negative) out = -out;
  return parse_status::ok;
}

// Rounds a number to six decimal places, but only if that changes it by at most two ULPs of a double. This accepts the rounding errors of
// clients that compute with doubles, where 0.1 + 0.2 gives 0.30000000000000004.
parse_status without_noise(const parts& p, int128& millionths) {
  std::int64_t first = 0;
  for (std::size_t i = 0; i < double_digits; ++i) first = first * 10 + (i < p.digits.size() ? p.digits[i] - '0' : 0);
  const auto exponent = p.exponent + static_cast<std::int64_t>(p.digits.size()) - static_cast<std::int64_t>(double_digits);
  const auto beyond = -decimal_places - exponent;  // the number of digits after the sixth place
  if (beyond <= 0 || beyond >= static_cast<std::int64_t>(double_digits)) return parse_status::too_precise;
  std::int64_t unit = 1;
  for (auto i = beyond; i > 0; --i) unit *= 10;
  const auto nearest = (first + unit / 2) / unit;
  if (std::abs(first - nearest * unit) > first >> 51) return parse_status::too_precise;
  millionths = p.negative ? -nearest : nearest;
  return parse_status::ok;
}

bool to_decimal(int128 millionths, decimal& out) {
  auto whole = millionths / millionths_end;
  auto rest = millionths % millionths_end;
  if (rest < 0) {
    rest += millionths_end;
    --whole;
  }
  if (!fits_64_bits(whole)) return false;
  out = decimal(static_cast<std::int64_t>(whole), static_cast<std::uint32_t>(rest));
  return true;
}

int128 in_millionths(decimal d) { return static_cast<int128>(d.whole) * millionths_end + d.millionths; }

// A number with twelve decimal places: millionths + rest / 1,000,000 millionths. As in a decimal, the rest is never negative.
struct exact_product {
  int128 millionths = 0;
  std::uint32_t rest = 0;
};

// Returns nullopt if the product is far out of range. A product that is only slightly out of range is returned, because rounding may still
// bring it into range.
std::optional<exact_product> product_of(decimal a, decimal b) {
  // a × b = a × b.whole + a × b.millionths / 1,000,000. The second term stays below 2^83 millionths, so it cannot cancel a huge first one.
  constexpr auto far_out_of_range = static_cast<int128>(1) << 100;
  const auto factor = in_millionths(a);
  int128 by_whole = 0;
  if (__builtin_mul_overflow(factor, b.whole, &by_whole) || by_whole > far_out_of_range || by_whole < -far_out_of_range) return {};
  const auto by_fraction = factor * b.millionths;
  const auto rest = (by_fraction % millionths_end + millionths_end) % millionths_end;
  return exact_product{by_whole + (by_fraction - rest) / millionths_end, static_cast<std::uint32_t>(rest)};
}

rejection decimal_overflow() {
  return rejection::invalid({}, "The integer part of a calculated number does not fit in 64 bits; use smaller numbers.");
}

result<decimal> checked(int128 millionths) {
  decimal d;
  if (!to_decimal(millionths, d)) return decimal_overflow();
  return d;
}

decimal or_overflow_error(const result<decimal>& r) {
  if (!r) throw std::overflow_error(r.why().detail);
  return *r;
}

}  // namespace

result<decimal> add(decimal a, decimal b) { return checked(in_millionths(a) + in_millionths(b)); }
result<decimal> subtract(decimal a, decimal b) { return checked(in_millionths(a) - in_millionths(b)); }
result<decimal> multiply(decimal a, std::int64_t times) { return multiply(a, decimal(times)); }

result<decimal> multiply(decimal a, decimal b) {
  const auto product = product_of(a, b);
  if (!product) return decimal_overflow();
  auto exact = checked(product->millionths);
  if (exact && product->rest != 0)
    return rejection::invalid({}, "A product has more than six decimal places; use numbers with fewer decimal places.");
  return exact;
}

result<decimal> multiply(decimal a, decimal b, rounding mode) {
  const auto product = product_of(a, b);
  if (!product) return decimal_overflow();
  return checked(rounded(product->millionths, product->rest, mode));
}

decimal operator+(decimal a, decimal b) { return or_overflow_error(add(a, b)); }
decimal operator-(decimal a, decimal b) { return or_overflow_error(subtract(a, b)); }
decimal operator*(decimal a, std::int64_t times) { return or_overflow_error(multiply(a, times)); }

decimal operator*(decimal a, decimal b) {
  const auto exact = multiply(a, b);
  if (exact) return *exact;
  // If the rounded product does not fit either, the error is an overflow.
  (void)or_overflow_error(multiply(a, b, rounding::floor));
  throw std::domain_error(exact.why().detail);
}

void append_text(std::string& out, decimal d) {
  auto value = in_millionths(d);
  if (value < 0) {
    out.push_back('-');
    value = -value;
  }
  out.append(std::to_string(static_cast<std::uint64_t>(value / millionths_end)));
  auto fraction = std::to_string(static_cast<std::uint32_t>(value % millionths_end) + millionths_end);
  fraction.front() = '.';
  while (fraction.size() > 2 && fraction.back() == '0') fraction.pop_back();
  out.append(fraction);
}

parse_status parse_decimal(std::string_view text, decimal& out) {
  parts p;
  if (!split(text, p)) return parse_status::malformed;
  int128 millionths = 0;
  auto found = scale(p, decimal_places, millionths);
  if (found == parse_status::too_precise) found = without_noise(p, millionths);
  if (found != parse_status::ok) return found;
  return to_decimal(millionths, out) ? parse_status::ok : parse_status::out_of_range;
}

parse_status parse_integer(std::string_view text, std::int64_t& out) {
  parts p;
  if (!split(text, p)) return parse_status::malformed;
  int128 v = 0;
  if (const auto found = scale(p, 0, v); found != parse_status::ok) return found;
  if (!fits_64_bits(v)) return parse_status::out_of_range;
  out = static_cast<std::int64_t>(v);
  return parse_status::ok;
}

decimal literals::operator""_dec(const char* text) {
  decimal d;
  if (parse_decimal(text, d) != parse_status::ok)
    throw std::invalid_argument(std::string(text) + " is not a decimal number that fits in 64 bits with at most six decimal places");
  return d;
}

}  // namespace crema
