// Exact decimal numbers with six decimal places. Parsing, arithmetic and formatting use no binary floating point.
//
// Pure and thread-safe. The integer part has 64 bits. Multiplication throws on overflow, so bound the fields that are multiplied.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace crema {

/// whole + millionths / 1,000,000. The millionths are always added: -2.5 is -3 and 500,000.
struct decimal {
  constexpr decimal() = default;
  constexpr explicit decimal(std::int64_t w, std::uint32_t m = 0) : whole(w), millionths(m) {}

  std::int64_t whole = 0;
  std::uint32_t millionths = 0;  ///< below millionths_end
  friend auto operator<=>(const decimal&, const decimal&) = default;
};

inline constexpr std::uint32_t millionths_end = 1'000'000;

/// Exact. Throws std::overflow_error beyond the limits.
decimal operator*(decimal a, std::int64_t times);
inline decimal operator-(decimal a) { return a * -1; }

/// The nearest double: for probabilities and ratios, never for money.
inline double to_double(decimal d) { return static_cast<double>(d.whole) + static_cast<double>(d.millionths) / millionths_end; }

/// Appends the number, always with a decimal point: "1000.0", "-2.5", "0.000001".
void append_text(std::string& out, decimal d);

enum class numeral : std::uint8_t { ok, malformed, out_of_range, too_fine };

/// Parses a JSON number exactly; a "+" and leading zeros are also accepted. "1e3" is 1000, "-0" is 0. More than six decimal places give
/// too_fine, unless the excess is the rounding error of a double: clients may send 0.30000000000000004 for 0.3.
numeral parse_decimal(std::string_view text, decimal& out);
/// Parses an integer: "2.0" and "1e3" are valid, "2.5" is too_fine.
numeral parse_whole(std::string_view text, std::int64_t& out);

inline namespace literals {
/// 12.5_dec. Throws std::invalid_argument if the literal is not a valid decimal.
decimal operator""_dec(const char* text);
}  // namespace literals

}  // namespace crema
