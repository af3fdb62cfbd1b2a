#pragma once

#include <cstdint>
#include <string_view>

namespace crema::process {

/// Identifies the client whose request has caused some work (failures.md#senders). The id is a hash, which is the same on every node.
struct sender_id {
  std::uint64_t bits = 0;  ///< 0 if the sender is unknown, as on a node without sign-in

  /// `name` is the name of a user, a device or an API key.
  static constexpr sender_id staff(std::string_view name) noexcept { return {client_bits(hash(name))}; }
  static constexpr sender_id user(std::string_view name) noexcept { return {client_bits(hash(name)) | quota_bit}; }
  /// Returns the id of a guest, which is a client that is not signed in. `address` is a hash of the guest's network address, and `key` is
  /// the guest's random key.
  static constexpr sender_id guest(std::uint64_t address, std::string_view key) noexcept {
    return {client_bits(address) | (hash(key) % guest_mask + 1) << 1U | quota_bit};
  }

  /// Whether limits per client apply to this sender. False for staff, and for an unknown sender.
  constexpr bool has_quota() const noexcept { return (bits & quota_bit) != 0; }
  /// An id that is equal for all guests (clients that are not signed in) at one network address. A guest's full id is easy to change,
  /// because a guest can create any number of keys. For other senders, the result equals `bits`.
  constexpr std::uint64_t origin() const noexcept { return bits & ~(guest_mask << 1U); }

 private:
  static constexpr std::uint64_t quota_bit = 1, guest_mask = (1U << 23U) - 1;

  static constexpr std::uint64_t client_bits(std::uint64_t hash) noexcept { return (hash | std::uint64_t{1} << 63U) >> 24U << 24U; }
  static constexpr std::uint64_t hash(std::string_view text) noexcept {
    std::uint64_t sum = 0;
    for (const char c : text) sum = (sum + static_cast<unsigned char>(c)) * 0x9E3779B97F4A7C15ULL;
    return sum;
  }
};

}  // namespace crema::process
