// The identity of a line of an import (docs/adr/0166). It travels as the idempotency key of the line's command, so that routing, forwarding
// and retries treat the line like any other request. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/queries/stored.hpp"

namespace crema {

struct line_id {
  std::uint64_t import_id = 0;  ///< id_of_import()
  std::uint64_t number = 0;     ///< the first line is 1

  /// Requires `key.is_of_import`.
  static line_id of(const idempotency_key& key) noexcept;
  /// The fingerprint is checksum_of_line(). FROZEN.
  idempotency_key to_key(std::string_view text) const noexcept;
};

/// FROZEN.
std::uint64_t id_of_import(std::string_view name) noexcept;
/// 32 bits, and never 0, which stands for a checksum that an erasure has removed. It changes if the line moves. FROZEN.
std::uint64_t checksum_of_line(std::uint64_t number, std::string_view text) noexcept;

}  // namespace crema
