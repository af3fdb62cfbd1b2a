// The contents of stored_message::sweep_cursor. Format: docs/formats/journal.md.
#pragma once

#include <cstddef>
#include <string>
#include <variant>

#include <crema/declaration.hpp>
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"

namespace crema::storage {

/// A cursor begins with a hash of the finder and its arguments, as several policies may tell one command. FROZEN.
inline constexpr std::size_t sweep_hash_bytes = 8;

inline std::string first_cursor(const sweep_declaration& sweep, const value& command) {
  auto hash = checksum(sweep.finder, 0);
  for (const auto& argument : sweep.arguments) {
    const auto given = argument(command.data());
    if (const auto* const text = std::get_if<std::string>(&given))
      hash = checksum(*text, hash);
    else
      hash = checksum(std::to_string(std::holds_alternative<bool>(given) ? std::get<bool>(given) : std::get<std::int64_t>(given)), hash);
  }
  return number_key(hash);
}

}  // namespace crema::storage
