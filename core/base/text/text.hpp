// Text utilities: UTF-8, and the escaping of characters that could control a terminal or mislead the reader of a log. Also number parsing,
// hexadecimal and percent encoding, and text_appender, which joins short strings quickly. Any thread may call these pure functions.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

/// Whether the text is well-formed UTF-8 (RFC 3629: no overlong form, no surrogate, nothing above U+10FFFF).
bool is_utf8(std::string_view text) noexcept;

inline constexpr char32_t no_character = 0xFFFFFFFF;
/// Decodes the character at `at` and advances past it. For invalid input, returns no_character and advances one byte.
char32_t take_character(std::string_view text, std::size_t& at) noexcept;

/// Whether `c` could control a terminal or change the layout of text. visible() escapes these characters.
bool is_control_character(char32_t c) noexcept;
/// Appends the escape sequence of a character, such as "\u202e".
void append_unicode_escape(std::string& out, char32_t acting);

/// Removes `c` from the beginning of `text`. Returns false if the text does not begin with `c`.
inline bool take(std::string_view& text, char c) noexcept {
  if (!text.starts_with(c)) return false;
  text.remove_prefix(1);
  return true;
}

/// Removes spaces and tabs at both ends, as around HTTP header values.
std::string_view trimmed(std::string_view text) noexcept;

constexpr char ascii_lower(char c) noexcept { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

/// The number of insertions, deletions, replacements and swaps of adjacent characters that turn `a` into `b`, ignoring case ("optimal
/// string alignment"). The cost is quadratic.
std::size_t edit_distance(std::string_view a, std::string_view b);

/// Parses all of `text` as a decimal number. Returns nullopt if the text is not a number, or the number does not fit into `Number`.
template <class Number>
std::optional<Number> number_from(std::string_view text) noexcept {
  Number n{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(n) : std::nullopt;
}

/// Returns the text with its first letter in upper case, if that letter is ASCII.
inline std::string capitalized(std::string text) {
  if (!text.empty() && text.front() >= 'a' && text.front() <= 'z') text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

/// Converts a field's path to a name for SQL: "seller.taxId" becomes "seller_tax_id".
std::string snake_case(std::string_view name);

/// These functions write two lower-case hexadecimal digits for each byte.
void write_hex(char* to, std::string_view bytes) noexcept;
void append_hex(std::string& out, std::string_view bytes);
std::string to_hex(std::string_view bytes);
/// The value of a hexadecimal digit in either case, or -1.
int hex_digit(char c) noexcept;

/// Percent-encodes each byte for which `stays` is false (RFC 3986, 2.1).
template <class Stays>
std::string percent_encoded(std::string_view text, Stays stays) {
  std::string out;
  out.reserve(text.size());
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto c = static_cast<unsigned char>(text[at]);
    if (stays(c)) continue;
    constexpr std::string_view digits = "0123456789ABCDEF";
    const char escape[] = {'%', digits[c >> 4U], digits[c & 15U]};
    out.append(text.substr(copied, at - copied)).append(escape, sizeof escape);
    copied = at + 1;
  }
  out.append(text.substr(copied));
  return out;
}
/// Decodes percent escapes, so "%20" becomes " ". An invalid escape is kept unchanged.
std::string percent_decoded(std::string_view text);
/// Whether `c` is a letter, a digit or one of "-._~". These characters need no percent-encoding.
constexpr bool is_unreserved(int c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~';
}

/// The number of Unicode code points in UTF-8 text. JSON Schema measures the length of a string in this way.
std::size_t character_count(std::string_view text) noexcept;

/// Escapes control characters (C0, DEL, C1), bidirectional controls, and line and paragraph separators as "\u202e", and invalid UTF-8 bytes
/// as "\x9b". Characters in `kept` are unchanged.
std::string visible(std::string_view text, std::string_view kept = {});

/// Copies `piece` to `to`. A piece of up to 32 bytes is copied without a function call, as two fixed-size blocks that may overlap.
[[gnu::always_inline]] inline void copy_short(char* to, std::string_view piece) noexcept {
  const auto size = piece.size();
  const char* const from = piece.data();
  if (size > 32) {
    std::memmove(to, from, size);
  } else if (size > 16) {
    std::memcpy(to, from, 16);
    std::memcpy(to + size - 16, from + size - 16, 16);
  } else if (size >= 8) {
    std::memcpy(to, from, 8);
    std::memcpy(to + size - 8, from + size - 8, 8);
  } else if (size >= 4) {
    std::memcpy(to, from, 4);
    std::memcpy(to + size - 4, from + size - 4, 4);
  } else if (size > 0) {
    to[0] = from[0];
    to[size / 2] = from[size / 2];
    to[size - 1] = from[size - 1];
  }
}

/// A set of bytes. It searches a text faster than std::string_view::find_first_of(), which calls memchr() for each byte.
class byte_set {
 public:
  constexpr explicit byte_set(std::string_view members) noexcept {
    for (const char c : members) has_[static_cast<unsigned char>(c)] = true;
  }
  constexpr bool has_any_of(std::string_view text) const noexcept { return has_one_that_is(true, text); }
  constexpr bool has_all_of(std::string_view text) const noexcept { return !has_one_that_is(false, text); }

 private:
  constexpr bool has_one_that_is(bool member, std::string_view text) const noexcept {
    for (const char c : text)  // NOLINT(readability-use-anyofallof): <algorithm> would slow the build of each user of this header
      if (has_[static_cast<unsigned char>(c)] == member) return true;
    return false;
  }

  std::array<bool, 256> has_{};
};

/// Collects many short strings in a buffer, and appends them to a std::string at once. std::string needs a function call for each append,
/// which would be much of the time that it takes to write an event's JSON. The string receives the text only when flush() is called.
class text_appender {
 public:
  explicit text_appender(std::string& to) noexcept : to_(to) {}

  /// Reserves `count` characters (at most 512) in the buffer, and returns their address. The caller must fill them.
  [[gnu::always_inline]] char* extend(std::size_t count) {
    if (count > room_.size() - used_) flush();
    used_ += count;
    return room_.data() + (used_ - count);
  }
  void push_back(char c) { *extend(1) = c; }
  [[gnu::always_inline]] text_appender& append(std::string_view piece) {
    if (piece.size() > room_.size())
      flush().append(piece);
    else
      copy_short(extend(piece.size()), piece);
    return *this;
  }
  template <std::integral Number>
  text_appender& append_number(Number n) {
    constexpr std::size_t digits_max = 20;
    char* const first = extend(digits_max);
    used_ = static_cast<std::size_t>(std::to_chars(first, first + digits_max, n).ptr - room_.data());
    return *this;
  }
  /// Moves the buffered text into the string, and returns the string.
  [[gnu::noinline]] std::string& flush() {
    to_.append(room_.data(), used_);
    used_ = 0;
    return to_;
  }

 private:
  std::string& to_;
  std::size_t used_ = 0;
  std::array<char, 512> room_;
};

}  // namespace crema
