// Says whether a request was executed. The same value is used everywhere from the journal to the HTTP problem document, so that a client
// knows whether a failed request had an effect (ADR 82).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

enum class completion : std::uint8_t {
  unknown,   ///< the default: the request may or may not take effect
  not_done,  ///< the request has had no effect, and never will
  done,      ///< the request's record is durable
};

constexpr std::string_view name_of(completion c) noexcept {
  return c == completion::done ? "done" : c == completion::not_done ? "not-done" : "unknown";
}

/// Whether a rejected attempt certainly had no effect (`not_done`), or may have had one (`unknown`). The result says nothing about earlier
/// attempts of the same request.
constexpr completion completion_of(rejection_kind rejected) noexcept {
  return rejected == rejection_kind::outcome_unknown || rejected == rejection_kind::internal ? completion::unknown : completion::not_done;
}
inline completion completion_of(const std::optional<rejection>& rejected) noexcept {
  return rejected ? completion_of(rejected->kind) : completion::done;
}

/// Combines two attempts of a request: done if either is done, and not done only if both are not done.
constexpr completion either(completion a, completion b) noexcept {
  if (a == completion::done || b == completion::done) return completion::done;
  return a == b ? a : completion::unknown;
}

}  // namespace crema
