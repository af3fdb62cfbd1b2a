#pragma once

#include <cstdint>
#include <string_view>

namespace crema::process {

/// The client whose request has caused some work (docs/faults.md#senders). It is a hash, and the same on every node.
struct sender_id {
  std::uint64_t bits = 0;  ///< 0: unknown, as on a node without sign-in

  /// `name`: of a user, a device or an API key.
  static constexpr sender_id staff(std::string_view name) noexcept { return {client_bits(hash(name))}; }
  static constexpr sender_id user(std::string_view name) noexcept { return {client_bits(hash(name)) | budget_bit}; }
  /// `address`: a hash.
  static constexpr sender_id guest(std::uint64_t address, std::string_view key) noexcept {
    return {client_bits(address) | (hash(key) % guest_mask + 1) << 1U | budget_bit};
  }

  /// False for staff, and for an unknown sender.
  constexpr bool has_budget() const noexcept { return (bits & budget_bit) != 0; }
  /// A guest can make any number of keys, so this is the same for all guests at one address. Otherwise it equals `bits`.
  constexpr std::uint64_t origin() const noexcept { return bits & ~(guest_mask << 1U); }

 private:
  static constexpr std::uint64_t budget_bit = 1, guest_mask = (1U << 23U) - 1;

  static constexpr std::uint64_t client_bits(std::uint64_t hash) noexcept { return (hash | std::uint64_t{1} << 63U) >> 24U << 24U; }
  static constexpr std::uint64_t hash(std::string_view text) noexcept {
    std::uint64_t sum = 0;
    for (const char c : text) sum = (sum + static_cast<unsigned char>(c)) * 0x9E3779B97F4A7C15ULL;
    return sum;
  }
};

}  // namespace crema::process
