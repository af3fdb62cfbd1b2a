// Whether a request was carried out: one value, from the journal to the problem document (docs/adr/0082). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

enum class completion : std::uint8_t {
  unknown,   ///< the default: neither of the others is proven
  not_done,  ///< it has no effect, and never will have one
  done,      ///< its record is durable
};

constexpr std::string_view name_of(completion c) noexcept {
  return c == completion::done ? "done" : c == completion::not_done ? "not-done" : "unknown";
}

/// What an answer proves about the one attempt that it answers.
constexpr completion completion_of(rejection_kind refused) noexcept {
  return refused == rejection_kind::outcome_unknown || refused == rejection_kind::internal ? completion::unknown : completion::not_done;
}
inline completion completion_of(const std::optional<rejection>& refused) noexcept {
  return refused ? completion_of(refused->kind) : completion::done;
}

/// Combines two attempts of a request: done if either is done, and not done only if both are not done.
constexpr completion either(completion a, completion b) noexcept {
  if (a == completion::done || b == completion::done) return completion::done;
  return a == b ? a : completion::unknown;
}

}  // namespace crema
