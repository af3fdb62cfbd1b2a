// Turns a context's constraints into searches (reference/searches.md). A running node performs them under range locks, and `crema verify`
// performs them on stored data. Pure and thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/search_range.hpp"

namespace crema {

/// A search for any row, whose result decides whether a step keeps one constraint.
struct constraint_check {
  enum class kind : std::uint8_t {
    unique,       ///< no other aggregate has these values
    reference,    ///< the referenced aggregate exists
    unreferenced  ///< nothing refers to an aggregate that does not exist after its step
  };

  kind is = kind::unique;
  const context_declaration* searched = nullptr;
  search_request search;
  std::string field;  ///< for a reference: its place in the state, such as "lines[2].productId"; empty if it is hidden

  bool is_violated(bool has_found) const noexcept { return has_found != (is == kind::reference); }
  /// The rejection of a step of an aggregate of `context` that violates the constraint. It names no hidden field, and no other row.
  rejection violation(const context_declaration& context) const;
};

/// The checks for the values that `after` has, and `before` has not. Pass an empty `before` to check all values of a row.
std::vector<constraint_check> checks_of_values(const system_declaration& system, const context_declaration& context, const value& before,
                                               const row_view& after);
/// The checks that nothing refers to this aggregate.
std::vector<constraint_check> checks_of_absence(const system_declaration& system, const context_declaration& context, std::uint64_t id,
                                                std::string_view key);

/// Calls `visit` for each value of the reference in `state` that is not null, with its place, such as "lines[2].productId". A value is an
/// id or a key.
void for_each_reference(const reference_declaration& reference, const value& state,
                        const std::function<void(const std::string& place, const scalar& target)>& visit);

}  // namespace crema
