// A write set: the changes of one commit, encoded as the payload of a log entry. The encoding is FROZEN: docs/internals/formats/log.md.
//
// A change is one byte (the table, plus 128 for an erase), the key and, for a put, the value. Key and value are length-prefixed.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "core/encoding/wire.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct change {
  table where = table::meta;
  std::string_view key;
  std::optional<std::string_view> value;  ///< nullopt if the key is erased
};

inline constexpr std::uint8_t erased_flag = 0x80;

inline void append_head(wire::writer& out, table t, bool erases) { out.byte(static_cast<std::uint8_t>(t) | (erases ? erased_flag : 0)); }

inline void append_change(wire::writer& out, const change& c) {
  append_head(out, c.where, !c.value);
  out.bytes(c.key);
  if (c.value) out.bytes(*c.value);
}

inline void append_change(std::string& out, const change& c) {
  wire::writer one;
  append_change(one, c);
  out.append(one.view());
}

inline void apply_change(write_transaction& to, const change& c) {
  if (c.value)
    to.put(c.where, c.key, *c.value);
  else
    to.erase(c.where, c.key);
}

/// Calls visit(change) for each change in the encoded write set, in order. Throws decode_error.
template <class Visit>
void visit_changes(std::string_view encoded, Visit visit) {
  for (wire::reader in(encoded); !in.done();) {
    const auto first = in.byte();
    const auto t = static_cast<std::uint8_t>(first & ~erased_flag);
    if (t >= table_count) throw decode_error("a logged change names table " + std::to_string(t) + ", which does not exist");
    change c{static_cast<table>(t), in.bytes(), std::nullopt};
    if ((first & erased_flag) == 0) c.value = in.bytes();
    visit(c);
  }
}

/// The first 16 bytes of a key, zero-padded, as two integers that sort like the key. Comparing prefixes is faster than comparing keys, but
/// two keys with equal prefixes may still differ.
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
