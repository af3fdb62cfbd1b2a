// Appends many short pieces to a text in one step. std::string takes a call for each piece, which is much of the time that an event's JSON
// takes. What is appended is in the text only after flush().
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstring>
#include <string>
#include <string_view>

namespace crema {

/// Copies without a call where there are up to 32 bytes: as their beginning and their end, which may overlap.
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

class text_appender {
 public:
  explicit text_appender(std::string& to) noexcept : to_(to) {}

  /// Room for `count` characters, 512 at the most, which the caller fills.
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
  /// The text, with all that was appended.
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
