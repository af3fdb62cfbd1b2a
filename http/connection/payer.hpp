#pragma once

#include <cstddef>

#include "http/access/fair_shares.hpp"
#include "http/message/machine_time.hpp"

namespace crema::http {

/// The estimated memory that an idle connection uses, in bytes.
constexpr std::size_t connection_bytes(bool is_encrypted) noexcept { return std::size_t{is_encrypted ? 80U : 16U} << 10U; }
/// The estimated processor time of a TLS handshake. No processor_meter runs during a handshake, so the time cannot be measured.
inline constexpr double handshake_ms = 3;
inline constexpr std::size_t handshake_seats = 8;

/// The client whose quota is charged for some work. An empty payer (`shares` is null) is charged nothing; staff have an empty payer.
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
