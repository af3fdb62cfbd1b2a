// Authorization: all role-based rules for paths, rows, events and commands. The router calls admit_request() before any handler. Handlers
// call the other functions before they show or change anything. A row that the client may not read gets 404, which hides its existence.
//
// With authentication off, roles are not checked, and reject_foreign_request() protects the node. The exception is a request that declares
// itself anonymous: it is always limited to the grants of the role "anonymous".
#include <algorithm>

#include <crema/sender.hpp>
#include "core/reads/row_lookup.hpp"
#include "http/access/authenticator.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/handlers.hpp"
#include "http/identity/principal.hpp"

namespace crema::http {

namespace {

problem roles_do_not_allow() { return not_allowed("Your roles do not allow this."); }

scope read_scope(const call& c, const resource_entry& entry) {
  return c.requester ? scope_of(*c.requester, *entry.declared, "read") : scope{true, {}};
}

std::optional<problem> identify(const site& s, call& c) {
  auto admitted = s.auth.admit(c.r);
  if (auto* const p = std::get_if<problem>(&admitted)) return std::move(*p);
  c.requester = std::get<principal_ptr>(std::move(admitted));
  return std::nullopt;
}

}  // namespace

void fill_hidden(value& command, std::string_view name, const scalar& with) {
  if (const auto* const field = command.type().find(name); field != nullptr && field->hidden) command = command.with(*field, with);
}

std::optional<problem> admit_request(const site& s, call& c, path_trait traits) {
  if (c.r.from_node || c.r.verb == method::options || has(traits, path_trait::public_access)) return std::nullopt;
  const bool is_operation = has(traits, path_trait::is_operation);
  if (s.is_anonymous(c.r)) return is_operation ? reject_anonymous(s, c) : s.settings.anonymous->identify(c);
  if (!s.auth.requires_credentials()) return std::nullopt;
  if (is_operation && s.auth.management.carries_token(c.r)) return std::nullopt;
  if (auto rejected = identify(s, c)) return rejected;
  if (!is_operation || c.requester->has(identity::operator_role)) return std::nullopt;
  if (has(traits, path_trait::for_managers) && c.requester->has(identity::manager)) return std::nullopt;
  return not_allowed("Only an operator may access this endpoint.");
}

principal principal_of(const call& c) { return c.requester ? c.requester->recorded : principal(); }

std::optional<problem> reject_anonymous(const site& s, const call& c) {
  if (!s.is_anonymous(c.r)) return std::nullopt;
  return not_allowed("An anonymous client may not do this. Sign in, and leave out the header " +
                     std::string(s.settings.anonymous->header()) + ".");
}

std::optional<problem> authorize_operator(const site& s, const request& r) {
  call c{r, {}, 0};
  return admit_request(s, c, path_trait::is_operation);
}

std::optional<stored_row> visible_row(const site& s, const call& c, const resource_entry& entry, std::uint64_t id) {
  if (read_scope(c, entry).nothing()) return std::nullopt;
  auto row = c.r.fetched ? *c.r.fetched : row_of(s.facade, entry.ref, id, c.r.missing_shards);
  if (row && !is_visible_to(s, c, entry, *row)) return std::nullopt;
  return row;
}

bool is_visible_to(const site& s, const call& c, const resource_entry& entry, const stored_row& row) {
  const auto within = read_scope(c, entry);
  return within.all || in_scope(within, *c.requester, *entry.declared->row, row.row.type(), row.row.data(), s.facade.system().formats);
}

bool may_read_all(const call& c, const resource_entry& entry) { return read_scope(c, entry).all; }

bool may_read(const site& s, const call& c, const resource_entry& entry, std::uint64_t id) {
  return may_read_all(c, entry) || visible_row(s, c, entry, id);
}

std::optional<problem> authorize_read(const site& s, const call& c, const resource_entry& entry, const finder_declaration* by) {
  const auto within = read_scope(c, entry);
  if (within.all) return std::nullopt;
  if (within.nothing()) return roles_do_not_allow();
  const auto& row = *entry.declared->row;
  const auto asks_for_own = [&](std::size_t at) {
    const auto* const asked = c.target.parameter(row.fields[at].name);
    const auto value = asked == nullptr ? result<scalar>(rejection::not_found({})) : from_text(row.fields[at], *asked);
    std::string text;
    const auto own = own_value(*c.requester, row.fields[at], text);
    return value && own && s.facade.system().formats.same(row.fields[at], *value, *own);
  };
  if (by != nullptr && !by->up_to)
    for (const auto at : within.own)
      if (std::find(by->fields.begin(), by->fields.end(), at) != by->fields.end() && asks_for_own(at)) return std::nullopt;
  const auto own = within.own.front();
  const auto& finders = entry.declared->finders;
  const bool can_search =
      std::ranges::any_of(finders, [&](const auto& f) { return !f.up_to && !f.is_index && std::ranges::count(f.fields, own) > 0; });
  const auto search =
      can_search ? "search by your own " + std::string(row.fields[own].name) + " (/" + entry.declared->collection + "/search), or " : "";
  return not_allowed("You may read only your own resources: " + search + "request one by its id.");
}

std::optional<problem> authorize_events(const site& s, const call& c, std::optional<std::uint16_t> context) {
  const auto* const hidden = c.requester ? unreadable_context(*c.requester, s.facade.system(), context) : nullptr;
  if (hidden == nullptr) return std::nullopt;
  return not_allowed("Your roles do not let you read all events of " + hidden->name +
                     ". Ask for those of another context (?context=), or of one resource (/{collection}/{id}/events).");
}

// A grant may cover only the user's own rows. The owner is then read from the existing row, or from the command if it creates the row. This
// check alone is not enough: the row may be outdated, and a key in the command may lead to another user's aggregate. So the aggregate
// checks the owner again when it handles the command.
std::optional<problem> authorize_command(const site& s, const call& c, const resource_entry& entry, const verb_declaration& chosen,
                                         command_request& command) {
  if (!c.requester) return std::nullopt;
  for (const auto& extension : s.settings.extensions) extension->complete_command(s, c, command.command);
  if (c.requester->has(identity::manager)) return std::nullopt;
  const auto claim_on = [&](std::size_t field) {
    const auto subject = command.id ? s.facade.get(entry.ref, *command.id).value_or(stored_row{}).row : command.command;
    return subject
               ? matching_claim(*c.requester, entry.declared->row->fields[field], subject.type(), subject.data(), s.facade.system().formats)
               : std::nullopt;
  };
  std::string roles;
  bool covers_every_row = false;
  for (const auto& g : entry.declared->grants) {
    if (!c.requester->has(g.role) || std::ranges::count(g.allowed_operations, name_of(chosen)) == 0) continue;
    if (!g.own)
      covers_every_row = true;
    else if (auto claim = claim_on(*g.own))
      command.owners.push_back(std::move(*claim));
    else
      continue;
    roles += sender::listed(g.role);
  }
  if (roles.empty()) return roles_do_not_allow();
  if (covers_every_row) command.owners.clear();
  fill_hidden(command.command, sender::field_name, std::string_view(roles));
  return std::nullopt;
}

}  // namespace crema::http
