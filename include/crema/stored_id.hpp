// The ids that represent names on disk and between nodes. Fields, values of enumerations, contexts, views and finders (declared queries)
// are stored under a hash of their names. Their order in the source code therefore does not matter, and nodes need not agree on a
// numbering. See docs/how-to/change-a-schema.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace crema {

/// A 14-bit hash of a name. A declaration is rejected if two names in the same scope, such as two fields of one record, have the same id.
enum class stored_id : std::uint16_t {};
inline constexpr std::uint16_t stored_id_count = 1U << 14U;

/// Hashes a name with FNV-1a, and reduces the result to 14 bits. FROZEN: this function is part of the format on disk.
constexpr stored_id stored_id_of(std::string_view name) noexcept {
  std::uint32_t hash = 2166136261U;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return static_cast<stored_id>((hash ^ hash >> 14U ^ hash >> 28U) % stored_id_count);
}

constexpr std::uint16_t to_number(stored_id id) noexcept { return static_cast<std::uint16_t>(id); }

}  // namespace crema
