// The words in which health, `crema verify` and `crema check-upgrade` report rows that violate a constraint. They contain ids of rows and
// names of fields, but no values, because a value may be personal. Pure and thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include <crema/declaration.hpp>

namespace crema {

inline bool has_constraints(const context_declaration& c) noexcept { return !c.uniques.empty() || !c.references.empty(); }
bool has_constraints(const system_declaration& system) noexcept;

/// Describes the constraint that a row violates, such as "another customer has the same 'email'". `why` is the rejection of a check of the
/// row's values. Returns nullopt if that check was rejected for any other reason.
std::optional<std::string> violated_constraint(const rejection& why);

/// Such as "customer/3, customer/9 and 12 more", where `count` includes the listed ids.
std::string list_rows_by_id(const context_declaration& context, std::span<const std::uint64_t> ids, std::uint64_t count);

}  // namespace crema
