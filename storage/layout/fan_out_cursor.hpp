// The contents of stored_message::fan_out_cursor. Format: docs/internals/formats/journal.md.
#pragma once

#include <cstddef>
#include <string>
#include <variant>

#include <crema/declaration.hpp>
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"

namespace crema::storage {

/// The size of the hash with which a fan-out's cursor begins. FROZEN.
///
/// A fan-out sends one command to every aggregate that a finder (a declared query) finds, and its cursor records how far it has come. The
/// hash covers the finder and its arguments. If several policies (rules that turn an event into a command) send the same command, the hash
/// tells their fan-outs apart.
inline constexpr std::size_t fan_out_hash_bytes = 8;

inline std::string first_cursor(const fan_out_declaration& fan_out, const value& command) {
  auto hash = checksum(fan_out.finder, 0);
  for (const auto& argument : fan_out.arguments) {
    const auto given = argument(command.data());
    if (const auto* const text = std::get_if<std::string>(&given))
      hash = checksum(*text, hash);
    else
      hash = checksum(std::to_string(std::holds_alternative<bool>(given) ? std::get<bool>(given) : std::get<std::int64_t>(given)), hash);
  }
  return number_key(hash);
}

}  // namespace crema::storage
