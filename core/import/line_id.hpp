// Identifies one line of an import (ADR 166). The id is passed as the idempotency key of the line's command, so that routing,
// forwarding and retries treat the line like any other request. All functions are pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/queries/stored.hpp"

namespace crema {

struct line_id {
  std::uint64_t import_id = 0;  ///< the result of id_of_import()
  std::uint64_t number = 0;     ///< the line number, starting at 1

  /// Extracts the line's id from a key. Requires `key.is_of_import`.
  static line_id of(const idempotency_key& key) noexcept;
  /// The idempotency key for the line with this text. Its fingerprint is checksum_of_line(). It begins with the line number, lowest
  /// byte first. Keys are stored, so the layout is FROZEN.
  idempotency_key to_key(std::string_view text) const noexcept;
};

/// A hash of the import's name. It is stored, so the algorithm is FROZEN.
std::uint64_t id_of_import(std::string_view name) noexcept;
/// A 32-bit checksum of a line's number and text. The result is never 0, because a stored 0 means that the checksum was removed when
/// personal data was erased. The checksum is stored, so the algorithm is FROZEN.
std::uint64_t checksum_of_line(std::uint64_t number, std::string_view text) noexcept;

}  // namespace crema
