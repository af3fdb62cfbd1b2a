#include "core/base/text/text.hpp"

#include <unicode/utf8.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace crema {

namespace {

bool is_kept(char32_t c, std::string_view kept) noexcept { return c < 0x80 && kept.find(static_cast<char>(c)) != std::string_view::npos; }

}  // namespace

char32_t take_character(std::string_view text, std::size_t& at) noexcept {
  const auto begin = at;
  auto end = begin;
  UChar32 c = 0;
  U8_NEXT(reinterpret_cast<const std::uint8_t*>(text.data()), end, text.size(), c);
  at = c < 0 ? begin + 1 : end;  // ICU skips a whole invalid sequence, but callers escape each of its bytes
  return c < 0 ? no_character : static_cast<char32_t>(c);
}

// The characters are those that the Unicode Character Database classifies as Cc or Bidi_Control, and the line and paragraph separators.
bool is_control_character(char32_t c) noexcept {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || c == 0x061C || c == 0x200E || c == 0x200F || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2066 && c <= 0x2069);
}

void append_unicode_escape(std::string& out, char32_t acting) {
  const char high_and_low[] = {static_cast<char>(acting >> 8U), static_cast<char>(acting)};
  append_hex(out.append("\\u"), {high_and_low, sizeof high_and_low});
}

std::string_view trimmed(std::string_view text) noexcept {
  const auto is_blank = [](char c) { return c == ' ' || c == '\t'; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  const auto same = [&](std::size_t i, std::size_t k) { return ascii_lower(a[i - 1]) == ascii_lower(b[k - 1]); };
  std::vector<std::size_t> cells((a.size() + 1) * (b.size() + 1));
  const auto d = [&](std::size_t i, std::size_t k) -> std::size_t& { return cells[i * (b.size() + 1) + k]; };
  for (std::size_t i = 0; i <= a.size(); ++i) d(i, 0) = i;
  for (std::size_t k = 0; k <= b.size(); ++k) d(0, k) = k;
  for (std::size_t i = 1; i <= a.size(); ++i)
    for (std::size_t k = 1; k <= b.size(); ++k) {
      d(i, k) = std::min({d(i - 1, k) + 1, d(i, k - 1) + 1, d(i - 1, k - 1) + (same(i, k) ? 0 : 1)});
      if (i > 1 && k > 1 && same(i, k - 1) && same(i - 1, k)) d(i, k) = std::min(d(i, k), d(i - 2, k - 2) + 1);
    }
  return cells.back();
}

std::string snake_case(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z')
      (out += '_') += static_cast<char>(c - 'A' + 'a');
    else
      out += c == '.' ? '_' : c;
  }
  return out;
}

void write_hex(char* to, std::string_view bytes) noexcept {
  static constexpr auto pairs = [] {
    constexpr std::string_view hex_digits = "0123456789abcdef";
    std::array<std::array<char, 2>, 256> all{};
    for (std::size_t b = 0; b < all.size(); ++b) all[b] = {hex_digits[b >> 4U], hex_digits[b & 15U]};
    return all;
  }();
#pragma GCC unroll 8
  for (const char c : bytes) to = std::copy_n(pairs[static_cast<unsigned char>(c)].data(), 2, to);
}

void append_hex(std::string& out, std::string_view bytes) {
  const auto before = out.size();
  out.resize(before + 2 * bytes.size());
  write_hex(out.data() + before, bytes);
}

std::string to_hex(std::string_view bytes) {
  std::string out(2 * bytes.size(), '0');
  write_hex(out.data(), bytes);
  return out;
}

int hex_digit(char c) noexcept {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = static_cast<char>(c | 0x20);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && i + 2 < text.size() && hex_digit(text[i + 1]) >= 0 && hex_digit(text[i + 2]) >= 0) {
      out += static_cast<char>(hex_digit(text[i + 1]) * 16 + hex_digit(text[i + 2]));
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

bool is_utf8(std::string_view text) noexcept {
  for (std::size_t at = 0; at < text.size();)
    if (take_character(text, at) == no_character) return false;
  return true;
}

std::size_t character_count(std::string_view text) noexcept {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) { return !U8_IS_TRAIL(c); }));
}

std::string visible(std::string_view text, std::string_view kept) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size();) {
    const auto begin = at;
    const auto c = take_character(text, at);
    if (c == no_character) {
      append_hex(out.append("\\x"), text.substr(begin, 1));
    } else if (is_control_character(c) && !is_kept(c, kept)) {
      append_unicode_escape(out, c);
    } else {
      out.append(text, begin, at - begin);
    }
  }
  return out;
}

}  // namespace crema
