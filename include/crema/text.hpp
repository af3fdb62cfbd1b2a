// For rules that check a caller's text, or repeat it in a rejection. Pure and thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace crema {

/// "kim@example.com": ASCII, without a display name, quotes or spaces. It is safe in a mail header or an SMTP command.
bool is_email_address(std::string_view text) noexcept;

/// Quotes client input for an error message, made printable and truncated.
std::string in_quotes(std::string_view text);
inline constexpr std::size_t in_quotes_bytes_max = 64;

/// The known name nearest to `name` (small edit distance), or empty: for "did you mean".
std::string_view nearest(std::string_view name, const std::vector<std::string_view>& known);
inline constexpr std::size_t nearest_length_max = 64;  ///< longer names get no suggestion: the cost is quadratic

}  // namespace crema
