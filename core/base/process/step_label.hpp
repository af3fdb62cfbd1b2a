#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/process/sender_id.hpp"

namespace crema::process {

/// Names a step (step.hpp). The texts belong to the declaration, so they outlive the step and contain no customer data.
struct step_label {
  std::string_view message;     ///< the command, event or call: "make_drink"
  std::string_view context;     ///< or the view or book
  std::uint64_t aggregate = 0;  ///< 0: none
  /// With the two texts, it identifies the input. It must be the same after a restart, and on another node.
  std::uint64_t identity = 0;
  /// Against whom a failure counts. Cleared once the step uses stored data, because another sender may have stored the cause.
  mutable sender_id sender = {};
};

/// Combines the parts of an identity.
constexpr std::uint64_t mix(std::uint64_t a, std::uint64_t b) noexcept { return a * 0x9E3779B97F4A7C15ULL + b; }

}  // namespace crema::process
