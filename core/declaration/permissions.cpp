#include "core/declaration/permissions.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "core/encoding/edited_file.hpp"
#include "core/encoding/json.hpp"

namespace crema {

namespace {

template <class System, class Visit>
void for_each_resource(System& system, Visit visit) {
  for (auto& c : system.contexts)
    if (c.resource) visit(*c.resource);
  for (auto& v : system.views) visit(v.resource);
}

std::vector<grant_declaration> read_grants(const nlohmann::json& from, const resource_declaration& r) {
  const auto grant_error = [&](const std::string& why) { return std::invalid_argument("'" + r.collection + "': " + why); };
  if (!from.is_array()) throw grant_error("the permissions of a collection must be a JSON array of grants");
  std::vector<grant_declaration> grants;
  for (const auto& g : from) {
    if (!g.is_object() || !g.contains("role") || !g["role"].is_string())
      throw grant_error("a grant has no role; each grant must be an object with a string member 'role'");
    for (const auto& [name, ignored] : g.items())
      if (name != "role" && name != "own" && name != "may")
        throw grant_error("a grant has the unknown member '" + name + "'; the members are role, own and may");
    grant_declaration grant{g["role"], {}, {}};
    if (!g.contains("may") || !g["may"].is_array()) throw grant_error("'may' of the role '" + grant.role + "' is not a list");
    for (const auto& what : g["may"]) grant.allowed_operations.push_back(what.is_string() ? what.get<std::string>() : dump_json(what));
    if (const auto own = g.find("own"); own != g.end()) {
      const auto* const field = own->is_string() ? r.row->find(own->get<std::string>()) : nullptr;
      if (field == nullptr)
        throw grant_error("there is no field " + dump_json(*own) + " in this collection, but a grant's 'own' must name one of its fields");
      grant.own = static_cast<std::size_t>(field - r.row->fields.data());
    }
    grants.push_back(std::move(grant));
  }
  return grants;
}

}  // namespace

std::vector<std::string> validate_grants(const system_declaration& system, const resource_declaration& r) {
  const auto is_known_operation = [&](std::string_view what) {
    return what == "read" || std::ranges::any_of(r.verbs, [&](const auto& v) { return name_of(v) == what; });
  };
  const auto may_on_every_row = [&](const std::string& role, const std::string& what) {
    return std::ranges::any_of(
        r.grants, [&](const auto& g) { return !g.own && g.role == role && std::ranges::count(g.allowed_operations, what) > 0; });
  };
  const auto create = std::ranges::find(r.verbs, verb::create, &verb_declaration::on);
  const auto* const creator = create == r.verbs.end() ? nullptr : system.receiver_of(*create->command);
  std::vector<std::string> mistakes;
  for (const auto& g : r.grants) {
    if (g.own && *g.own >= r.row->fields.size())
      mistakes.push_back("a grant of '" + r.collection + "' names a member that is not in the field list");
    else if (g.own && r.row->fields[*g.own].has_parts())
      mistakes.push_back("a grant of '" + r.collection + "' is by '" + std::string(r.row->fields[*g.own].name) +
                         "', which is a record or a list; name a plain field");
    for (const auto& what : g.allowed_operations) {
      const auto may = "'" + g.role + "' may '" + what + "' in '" + r.collection + "'";
      if (!is_known_operation(what)) mistakes.push_back(may + ", but there is no such operation");
      if (g.own && may_on_every_row(g.role, what)) mistakes.push_back(may + " both on its own rows and on every row; keep one");
      if (!g.own || *g.own >= r.row->fields.size() || creator == nullptr) continue;
      const std::string owner(r.row->fields[*g.own].name);
      if (what == "create" && create->command->find(owner) == nullptr)
        mistakes.push_back(may + " its own rows; add the field '" + owner + "' to '" + std::string(create->command->name) + "'");
      if (what == "read" && creator->key_of && may_on_every_row(g.role, "create"))
        mistakes.push_back(may + " only its own rows, but a create returns any row that its key finds; restrict 'create' by '" + owner +
                           "' too");
    }
  }
  return mistakes;
}

void set_permissions(system_declaration& system, const std::string& text) {
  auto wanted = parse_edited_json(text);
  if (!wanted.is_object()) throw std::invalid_argument("the permissions are not a JSON object with one member for each collection");
  for_each_resource(system, [&](resource_declaration& r) {
    const auto found = wanted.find(r.collection);
    if (found == wanted.end()) return;
    r.grants = read_grants(*found, r);
    if (const auto mistakes = validate_grants(system, r); !mistakes.empty()) throw std::invalid_argument(mistakes.front());
    wanted.erase(found);
  });
  if (!wanted.empty()) throw std::invalid_argument("there is no collection '" + wanted.begin().key() + "' in " + system.name);
}

}  // namespace crema
