// A principal's scope in a collection: the rows that the declared grants cover. Pure.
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
  std::vector<std::size_t> own;  ///< else rows in which one of these fields matches the principal
  bool nothing() const noexcept { return !all && own.empty(); }
};

/// `what`: "read", or as name_of(verb_declaration) has it.
scope scope_of(const identity::principal& requester, const resource_declaration& into, std::string_view what);

/// Whether the role `anonymous` has a grant here.
bool has_anonymous_grants(const resource_declaration& resource);
/// Managers and operators always are.
bool is_staff(const identity::principal& requester, std::span<const std::string> staff_roles);

/// Whether the reader of events and traces is told who made each change. `requester` is null on a node without sign-in.
bool may_see_principals(const identity::principal* requester);

/// A context with events that the principal may not read: the named one, or any if none is named. nullptr if there is none.
const context_declaration* unreadable_context(const identity::principal& requester, const system_declaration& system,
                                              std::optional<std::uint16_t> context);

/// The principal's claim for this field, valid as long as the principal. Returns nullopt if the claim is missing or invalid.
std::optional<scalar> own_value(const identity::principal& requester, const field_spec& field, std::string& text);

/// The principal's claim for the row's field `owner`, if the field of that name in `object` has its value.
std::optional<owner_claim> matching_claim(const identity::principal& requester, const field_spec& owner, const record_type& type,
                                          const void* object, const text_formats& formats);

/// Whether a row is in scope; also a command, whose fields have the same names.
bool in_scope(const scope& r, const identity::principal& requester, const record_type& row, const record_type& type, const void* object,
              const text_formats& formats = {});

}  // namespace crema::http
