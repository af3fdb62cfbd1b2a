// What a commit changes, as it stands in an entry of the log. FROZEN: docs/formats/log.md.
//
// A change is a byte (the table; 128 more where the key is erased), the key, and the value where it is put, both with their lengths.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "behaviors/core/codec.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct change {
  table where = table::meta;
  std::string_view key;
  std::optional<std::string_view> value;  ///< nothing: erased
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

/// Calls visit(change) for each, in their order. Throws decode_error.
template <class Visit>
void visit_changes(std::string_view encoded, Visit visit) {
  for (wire::reader in(encoded); !in.done();) {
    const auto first = in.byte();
    const auto t = static_cast<std::uint8_t>(first & ~erased_flag);
    if (t >= table_count) throw decode_error("a change names table " + std::to_string(t) + ", which there is not");
    change c{static_cast<table>(t), in.bytes(), std::nullopt};
    if ((first & erased_flag) == 0) c.value = in.bytes();
    visit(c);
  }
}

}  // namespace crema::storage
