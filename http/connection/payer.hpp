#pragma once

#include <cstddef>

#include "http/access/fair_shares.hpp"
#include "http/message/machine_time.hpp"

namespace crema::http {

/// The memory of an idle connection.
constexpr std::size_t connection_bytes(bool is_encrypted) noexcept { return std::size_t{is_encrypted ? 80U : 16U} << 10U; }
/// A TLS handshake is computed where no meter runs, so its cost is estimated.
inline constexpr double handshake_ms = 3;
inline constexpr std::size_t handshake_seats = 8;

/// The client whose share pays for some work. Empty for staff.
struct payer {
  fair_shares* shares = nullptr;
  client_id client = {};

  explicit operator bool() const noexcept { return shares != nullptr; }
  bool operator==(const payer&) const = default;

  void charge(double processor_ms) const {
    if (shares != nullptr) shares->charge(client, processor_ms, steady_ms());
  }
};

}  // namespace crema::http
