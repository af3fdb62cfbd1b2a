#include "http/access/scope.hpp"

#include <algorithm>

#include <crema/sender.hpp>
#include "core/encoding/json.hpp"

namespace crema::http {

scope scope_of(const identity::principal& requester, const resource_declaration& into, std::string_view what) {
  scope r;
  r.all = requester.has(identity::manager);
  for (const auto& g : into.grants) {
    if (!requester.has(g.role) || std::find(g.allowed_operations.begin(), g.allowed_operations.end(), what) == g.allowed_operations.end())
      continue;
    if (g.own)
      r.own.push_back(*g.own);
    else
      r.all = true;
  }
  return r;
}

bool has_anonymous_grants(const resource_declaration& resource) {
  return std::ranges::any_of(resource.grants, [](const auto& g) { return g.role == anonymous_role; });
}

bool may_see_principals(const identity::principal* requester) {
  return requester == nullptr || requester->has(identity::manager) || requester->has(identity::operator_role);
}

bool is_staff(const identity::principal& requester, std::span<const std::string> staff_roles) {
  return requester.has(identity::manager) || requester.has(identity::operator_role) ||
         std::ranges::any_of(staff_roles, [&](const auto& role) { return requester.has(role); });
}

const context_declaration* unreadable_context(const identity::principal& requester, const system_declaration& system,
                                              std::optional<std::uint16_t> context) {
  for (const auto& c : system.contexts)
    if (c.resource && context.value_or(c.index) == c.index && !scope_of(requester, *c.resource, "read").all) return &c;
  return nullptr;
}

std::optional<scalar> own_value(const identity::principal& requester, const field_spec& field, std::string& text) {
  const auto claim = requester.claims.find(std::string(field.name));
  if (claim == requester.claims.end() || !(claim->is_string() || claim->is_number_integer())) return std::nullopt;
  text = claim->is_string() ? claim->get<std::string>() : dump_json(*claim);
  if (text.empty()) return std::nullopt;  // an empty claim would match every row that has no owner
  const auto value = from_text(field, text);
  return value ? std::optional(*value) : std::nullopt;
}

std::optional<owner_claim> matching_claim(const identity::principal& requester, const field_spec& owner, const record_type& type,
                                          const void* object, const text_formats& formats) {
  const auto* const field = type.find(owner.name);
  if (field == nullptr) return std::nullopt;
  owner_claim claim{owner.id, {}};
  const auto actual = field->get(object);
  const auto own = own_value(requester, *field, claim.text);
  if (!own || !formats.same(*field, actual, *own)) return std::nullopt;
  // The value in the token matches the owner field, but may be spelled differently. Put the field's exact text into the ownership claim
  // that is sent with the command. The aggregate can then compare the two texts without parsing the claim.
  if (const auto* const stored = std::get_if<std::string_view>(&actual)) claim.text = *stored;
  return claim;
}

bool in_scope(const scope& r, const identity::principal& requester, const record_type& row, const record_type& type, const void* object,
              const text_formats& formats) {
  if (r.all) return true;
  return std::any_of(r.own.begin(), r.own.end(),
                     [&](std::size_t at) { return matching_claim(requester, row.fields[at], type, object, formats).has_value(); });
}

}  // namespace crema::http
