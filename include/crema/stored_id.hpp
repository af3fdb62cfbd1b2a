// How a name appears on disk and between nodes. Fields, the values of enumerations, contexts, views and finders are stored under a hash
// of their names, so their order in the source does not matter, and nodes need not agree on a numbering. See docs/schema-evolution.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace crema {

/// 14 bits. A declaration in which two names in one namespace have the same id is refused.
enum class stored_id : std::uint16_t {};
inline constexpr std::uint16_t stored_id_count = 1U << 14U;

/// FNV-1a, folded. Part of the format on disk.
constexpr stored_id stored_id_of(std::string_view name) noexcept {
  std::uint32_t hash = 2166136261U;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return static_cast<stored_id>((hash ^ hash >> 14U ^ hash >> 28U) % stored_id_count);
}

constexpr std::uint16_t to_number(stored_id id) noexcept { return static_cast<std::uint16_t>(id); }

}  // namespace crema
