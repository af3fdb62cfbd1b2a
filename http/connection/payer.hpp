#pragma once

#include <chrono>
#include <cstdint>

#include "http/access/budget_pool.hpp"

namespace crema::http {

inline std::int64_t steady_ms() noexcept { return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1); }

/// The client whose budget pays for some work. Empty if no budget applies.
struct payer {
  budget_pool* pool = nullptr;
  std::uint64_t client = 0;

  explicit operator bool() const noexcept { return pool != nullptr; }
  bool operator==(const payer&) const = default;

  bool try_spend(budget b, double amount) const { return pool == nullptr || pool->try_spend(client, b, amount, steady_ms()); }
  bool has_processor_time() const { return try_spend(budget::processor_ms, 0); }
  void charge(budget b, double amount) const {
    if (pool != nullptr) pool->charge(client, b, amount, steady_ms());
  }
};

}  // namespace crema::http
