// Row-level access control: computes a principal's scope in a collection, that is, the rows that its roles' grants cover.
// handlers/permissions.cpp enforces the result. All functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "core/messages/owner_claim.hpp"
#include "http/identity/principal.hpp"

namespace crema::http {

struct scope {
  bool all = false;
  /// If `all` is false, the principal may access only its own rows. A row is its own if one of these fields (given by index) equals the
  /// claim of the same name in the principal's token.
  std::vector<std::size_t> own;
  bool nothing() const noexcept { return !all && own.empty(); }
};

/// Returns the rows on which the principal may perform the operation `what`. That is "read", or the name of a command as
/// name_of(verb_declaration) returns it.
scope scope_of(const identity::principal& requester, const resource_declaration& into, std::string_view what);

/// Whether the role `anonymous` has any grant on this collection.
bool has_anonymous_grants(const resource_declaration& resource);
/// Whether the principal has one of `staff_roles`. Managers and operators always count as staff.
bool is_staff(const identity::principal& requester, std::span<const std::string> staff_roles);

/// Whether `requester` may see, in events and traces, which principal made each change. `requester` is null on a node without
/// authentication.
bool may_see_principals(const identity::principal* requester);

/// Finds a bounded context of which the principal may not read all rows, and therefore may not read all events. Checks only `context` if it
/// is given, and otherwise all contexts. Returns nullptr if there is no such context.
const context_declaration* unreadable_context(const identity::principal& requester, const system_declaration& system,
                                              std::optional<std::uint16_t> context);

/// Returns the principal's claim that has the name of `field`, converted to the field's type. Returns nullopt if the claim is missing or
/// invalid. The result may point into `text`, which receives the claim's text.
std::optional<scalar> own_value(const identity::principal& requester, const field_spec& field, std::string& text);

/// Checks whether the principal owns `object`. The field of `object` that is named like `owner` must equal the claim of that name in the
/// principal's token. Returns the claim if they are equal, and otherwise nullopt.
std::optional<owner_claim> matching_claim(const identity::principal& requester, const field_spec& owner, const record_type& type,
                                          const void* object, const text_formats& formats);

/// Whether the scope `r` (the rows that the principal may access) includes `object`. `object` is a row, or a command whose fields have the
/// same names as the row's fields.
bool in_scope(const scope& r, const identity::principal& requester, const record_type& row, const record_type& type, const void* object,
              const text_formats& formats = {});

}  // namespace crema::http
