// Seeds make a repeated step repeat its idempotency keys and tokens (ADR 89).
//
// After a restore, a message that waited in the backup is delivered again, although an external service may have seen the calls that it
// caused. So each stored message has a seed, and its step derives all of its random values from that seed: the keys of its calls, the
// tokens of its rule, and the seeds of its asks, messages and timers.
//
// The derivations are FROZEN, because a backup may be restored by a later release. Pure and thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <crema/time.hpp>

namespace crema::storage {

struct step_seed {
  std::array<std::uint8_t, 16> secret{};  ///< all zero if there is no seed
  timestamp earliest{};                   ///< the step cannot have run before this time, in any timeline

  /// Returns the first seed of a conversation. It is as unpredictable as `entropy`.
  static step_seed of(std::string_view entropy, timestamp earliest) noexcept;
  /// Returns the seed of something that the step causes. `purpose` must differ for each such thing. Without a seed, there is no result.
  step_seed derive(std::string_view purpose) const noexcept;
  /// Returns 32 hexadecimal digits that do not reveal the seed, so they may leave the node.
  std::string token() const;

  explicit operator bool() const noexcept { return secret != decltype(secret){}; }
  friend bool operator==(const step_seed&, const step_seed&) = default;
};

/// Derives the seeds of the asks, messages, timers or calls of one step.
///
/// A repeated step may find another state, and decide to send more or less than before. A seed therefore depends on what is sent to whom,
/// and on the position only among equal things. It does not depend on the fields, because they may hold the time or a newly allocated id.
class seed_sequence {
 public:
  explicit seed_sequence(const step_seed& of_step) : of_step_(of_step) {}

  /// `kind` says how the thing is sent, `type` is the stored name of its payload, and `receiver` is the key, id or name that the rule has
  /// chosen, if any.
  step_seed next(std::string_view kind, std::string_view type, std::string_view receiver = {});

 private:
  step_seed of_step_;
  std::map<std::string, std::uint32_t> used_;  // how many seeds each purpose has got
};

}  // namespace crema::storage
