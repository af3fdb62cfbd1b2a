// Most text is printable ASCII, which needs neither decoding nor escapes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace crema {

/// The number of leading bytes that are from 0x20 to 0x7F, and are none of `Except`. It tests eight bytes at a time.
template <char... Except>
std::size_t plain_ascii_prefix(std::string_view text) noexcept {
  constexpr std::uint64_t each_byte = 0x0101010101010101;
  std::size_t at = 0;
  for (std::uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    // If all bytes are below 0x80, a subtraction sets a high bit only if some byte is less than what is subtracted.
    const auto high_bits = ((word | (word - 0x20 * each_byte)) | ... | ((word ^ (Except * each_byte)) - each_byte));
    if ((high_bits & (0x80 * each_byte)) != 0) break;
  }
  const auto is_plain = [](unsigned char c) { return ((c >= 0x20 && c < 0x80) && ... && (c != Except)); };
  while (at < text.size() && is_plain(static_cast<unsigned char>(text[at]))) ++at;
  return at;
}

}  // namespace crema
