#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/process/sender_id.hpp"

namespace crema::process {

/// Identifies a step (step.hpp). The strings belong to the system's declaration, so they outlive the step and contain no customer data.
struct step_label {
  std::string_view message;     ///< the name of the command, event or call, such as "make_drink"
  std::string_view context;     ///< the name of the bounded context, view or invariant
  std::uint64_t aggregate = 0;  ///< the aggregate's id, or 0 if the step has no aggregate
  /// A number that, together with `message` and `context`, identifies the step's input. It must be the same after a restart, and on another
  /// node.
  std::uint64_t identity = 0;
  /// The client against which a failure of this step counts. It is cleared when the step uses stored data, because another client may have
  /// stored the data that causes the failure.
  mutable sender_id sender = {};
};

/// Combines two numbers into one hash, for example to compute step_label::identity.
constexpr std::uint64_t mix(std::uint64_t a, std::uint64_t b) noexcept { return a * 0x9E3779B97F4A7C15ULL + b; }

}  // namespace crema::process
