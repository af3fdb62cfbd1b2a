// Texts as people read them: characters, not bytes, and none that plays tricks on a terminal or on a reader of a log.
// Pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace crema {

/// Well-formed UTF-8 (RFC 3629: no overlong form, no surrogate, nothing above U+10FFFF).
bool is_utf8(std::string_view text) noexcept;

inline constexpr char32_t no_character = 0xFFFFFFFF;
/// The character at `at`, which is moved behind it. Where there is none: no_character, and one byte.
char32_t take_character(std::string_view text, std::size_t& at) noexcept;

/// Acts instead of being read: see visible().
bool is_acting(char32_t c) noexcept;
/// "\u202e".
void append_written_out(std::string& out, char32_t acting);

/// Removes `c` from the beginning of `text`, if it is there.
inline bool take(std::string_view& text, char c) noexcept {
  if (!text.starts_with(c)) return false;
  text.remove_prefix(1);
  return true;
}

/// Without blanks and tabs at both ends, as HTTP and its neighbours have them around values.
std::string_view trimmed(std::string_view text) noexcept;

/// Two lower-case hexadecimal digits a byte.
void write_hex(char* to, std::string_view bytes) noexcept;
void append_hex(std::string& out, std::string_view bytes);
std::string to_hex(std::string_view bytes);
/// 0 to 15, of either case; -1: it is none.
int hex_digit(char c) noexcept;

/// As URLs have it (RFC 3986, 2.1): each byte for which `stays` is false as "%2F".
template <class Stays>
std::string percent_encoded(std::string_view text, Stays stays) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    if (stays(static_cast<unsigned char>(c))) {
      out += c;
    } else {
      constexpr std::string_view digits = "0123456789ABCDEF";
      (out += '%') += digits[static_cast<unsigned char>(c) >> 4U];
      out += digits[static_cast<unsigned char>(c) & 15U];
    }
  }
  return out;
}
/// Letters, digits and "-._~" mean the same with and without it.
constexpr bool is_unreserved(int c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~';
}

/// "kim@example.com": ASCII, without a display name, quotes or blanks. So it can stand in a header and in a command of SMTP as it is.
bool is_email_address(std::string_view text) noexcept;

/// Unicode code points, as JSON Schema counts a length. `text` is UTF-8.
std::size_t character_count(std::string_view text) noexcept;

/// `text` with what acts instead of being read written out: control characters (C0, DEL, C1), those that turn the direction of writing,
/// and the line and paragraph separators as "\u202e", bytes that are no UTF-8 as "\x9b". Characters of `kept` stay.
std::string visible(std::string_view text, std::string_view kept = {});
bool is_visible(std::string_view text, std::string_view kept = {}) noexcept;  ///< visible() would change nothing

/// What of a caller's text an answer repeats: 'visible, in quotes, and cut …'
std::string in_quotes(std::string_view text);
inline constexpr std::size_t in_quotes_bytes_max = 64;

}  // namespace crema
