// Helpers for rules that validate a client's text, or quote it in a rejection. Pure and thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace crema {

/// Whether the text is a plain email address, such as "kim@example.com": ASCII only, without a display name, quotes or spaces. Such an
/// address is safe to use in a mail header or an SMTP command.
bool is_email_address(std::string_view text) noexcept;

/// Quotes a client's input for an error message. The text is made printable, and is truncated to in_quotes_bytes_max bytes.
std::string in_quotes(std::string_view text);
inline constexpr std::size_t in_quotes_bytes_max = 64;

/// Returns the name in `known` that is most similar to `name`, for a "did you mean" hint. Returns an empty string if no name is within a
/// small edit distance.
std::string_view nearest(std::string_view name, const std::vector<std::string_view>& known);
inline constexpr std::size_t nearest_length_max = 64;  ///< longer names get no hint, because the comparison takes quadratic time

}  // namespace crema
