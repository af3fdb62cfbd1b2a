// Exact decimal numbers with six decimal places. Parsing, arithmetic and formatting use no binary floating point.
//
// The integer part has 64 bits. Arithmetic never overflows or rounds silently. For values from a client, use add(), subtract() and
// multiply(), which return a rejection. The operators throw instead, so use them only for fields whose limits rule out an error. Pure and
// thread-safe.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

/// The number whole + millionths / 1,000,000. The millionths are never negative, so -2.5 has whole = -3 and millionths = 500,000.
struct decimal {
  constexpr decimal() = default;
  constexpr explicit decimal(std::int64_t w, std::uint32_t m = 0) : whole(w), millionths(m) {}

  std::int64_t whole = 0;
  std::uint32_t millionths = 0;  ///< the fractional part, from 0 to 999,999
  friend auto operator<=>(const decimal&, const decimal&) = default;
};

inline constexpr std::uint32_t millionths_end = 1'000'000;

/// How to round a product that its type cannot store. The modes have the same meanings as those of Java's RoundingMode.
enum class rounding : std::uint8_t {
  half_even,  ///< to the nearest value, and a tie to the even one: 2.5 becomes 2, and 3.5 becomes 4
  half_up,    ///< to the nearest value, and a tie away from zero: 2.5 becomes 3, and -2.5 becomes -3
  half_down,  ///< to the nearest value, and a tie toward zero: 2.5 becomes 2, and -2.5 becomes -2
  up,         ///< away from zero
  down,       ///< toward zero
  ceiling,    ///< toward positive infinity
  floor,      ///< toward negative infinity
};

/// These functions return an `invalid` rejection if the integer part of the result does not fit in 64 bits.
result<decimal> add(decimal a, decimal b);
result<decimal> subtract(decimal a, decimal b);
result<decimal> multiply(decimal a, std::int64_t times);
/// Multiplies exactly. A product with more than six decimal places is also rejected.
result<decimal> multiply(decimal a, decimal b);
/// Rounds the product to six decimal places.
result<decimal> multiply(decimal a, decimal b, rounding mode);

/// The operators are exact. They throw std::overflow_error if the integer part of the result does not fit in 64 bits.
decimal operator+(decimal a, decimal b);
decimal operator-(decimal a, decimal b);
decimal operator*(decimal a, std::int64_t times);
/// Also throws std::domain_error if the product has more than six decimal places.
decimal operator*(decimal a, decimal b);
inline decimal operator*(std::int64_t times, decimal a) { return a * times; }
inline decimal operator-(decimal a) { return a * -1; }
inline decimal& operator+=(decimal& a, decimal b) { return a = a + b; }
inline decimal& operator-=(decimal& a, decimal b) { return a = a - b; }
inline decimal& operator*=(decimal& a, decimal b) { return a = a * b; }
template <std::integral Times>
decimal& operator*=(decimal& a, Times times) {
  return a = a * times;
}

/// A factor such as 0.9 would be converted to the integer 0. Write 0.9_dec instead.
result<decimal> multiply(decimal, std::floating_point auto) = delete;
decimal operator*(decimal, std::floating_point auto) = delete;
decimal operator*(std::floating_point auto, decimal) = delete;

/// Converts to the nearest double. Use it for probabilities and ratios, never for money.
inline double to_double(decimal d) { return static_cast<double>(d.whole) + static_cast<double>(d.millionths) / millionths_end; }

/// Appends the number to `out` as text, always with a decimal point: "1000.0", "-2.5", "0.000001".
void append_text(std::string& out, decimal d);

/// The result of parsing a number. `too_precise` means that the text has more decimal places than the target type can store.
enum class parse_status : std::uint8_t { ok, malformed, out_of_range, too_precise };

/// Parses a JSON number exactly into `out`. A leading "+" and leading zeros are also accepted; "1e3" is 1000, and "-0" is 0. Returns
/// too_precise for more than six decimal places, unless the extra digits are only the rounding error of a double: a client may send
/// 0.30000000000000004 for 0.3.
parse_status parse_decimal(std::string_view text, decimal& out);
/// Parses an integer into `out`. "2.0" and "1e3" are valid integers; "2.5" returns too_precise.
parse_status parse_integer(std::string_view text, std::int64_t& out);

inline namespace literals {
/// A decimal literal, such as 12.5_dec. Throws std::invalid_argument if the literal is not a valid decimal.
decimal operator""_dec(const char* text);
}  // namespace literals

}  // namespace crema
