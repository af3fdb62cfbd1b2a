// The first bytes of a key, as numbers that compare as it does. What it lacks is zero: keys with equal prefixes may differ. Pure.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace crema::storage {

struct key_prefix {
  std::uint64_t first = 0, second = 0;

  static key_prefix of(std::string_view key) noexcept {
    const auto word_at = [&](std::size_t at) {
      std::uint64_t word = 0;
      std::memcpy(&word, key.data() + at, sizeof word);
      return __builtin_bswap64(word);
    };
    if (key.size() >= 16) return {word_at(0), word_at(8)};
    if (key.size() > 8) return {word_at(0), word_at(key.size() - 8) << 8 * (16 - key.size())};
    key_prefix p;
    for (std::size_t i = 0; i < key.size(); ++i) p.first |= std::uint64_t{static_cast<std::uint8_t>(key[i])} << 8 * (7 - i);
    return p;
  }

  friend bool operator==(const key_prefix&, const key_prefix&) = default;
  friend bool operator<(const key_prefix& a, const key_prefix& b) noexcept {
    return (__uint128_t{a.first} << 64U | a.second) < (__uint128_t{b.first} << 64U | b.second);
  }
};

}  // namespace crema::storage
