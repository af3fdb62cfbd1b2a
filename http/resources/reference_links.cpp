#include "http/resources/reference_links.hpp"

#include <algorithm>
#include <set>
#include <span>

#include "core/base/text/text.hpp"
#include "core/values/nested.hpp"

namespace crema::http {

namespace {

// "customerId" becomes "customer", and "tag_ids" becomes "tags".
std::string without_id_suffix(const std::string& field) {
  for (const std::string_view suffix : {"Id", "Ids", "_id", "_ids"}) {
    if (!field.ends_with(suffix)) continue;
    const auto stem = field.substr(0, field.size() - suffix.size());
    if (!stem.empty() && !stem.ends_with('.')) return suffix.ends_with('s') ? stem + "s" : stem;
  }
  return field;
}

// Includes the actions that a state does not allow, because a client takes the presence of such a link as permission for the action.
std::set<std::string> reserved_link_names(const system_declaration& system, const context_declaration& context) {
  std::set<std::string> names{"curies", "events", "self", "trace", context.resource->singular};
  if (context.parent) names.insert(system.contexts[context.parent->context].resource->singular);
  for (const auto& v : context.resource->verbs)
    if (v.on == verb::action) names.insert(v.action);
  return names;
}

bool refers_to_parent(const context_declaration& context, const reference_declaration& r) {
  return context.parent && context.parent->context == r.context && r.field.size() == 1 && r.field.front() == context.parent->field;
}

bool is_unreserved_in_url(unsigned char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~';
}

// Returns the path of the referenced resource below its collection. Returns an empty string for null, and for a value that no URL can
// address. A row can have such a value if it is older than the reference's declaration.
std::string path_of_target(const scalar& target) {
  if (const auto* const id = std::get_if<std::int64_t>(&target)) return *id > 0 ? std::to_string(*id) : std::string();
  const auto* const key = std::get_if<std::string_view>(&target);
  return key != nullptr && !key->empty() ? "key/" + percent_encoded(*key, is_unreserved_in_url) : std::string();
}

}  // namespace

std::vector<reference_link> reference_links(const system_declaration& system, const context_declaration& context) {
  std::vector<reference_link> links;
  if (context.references.empty()) return links;
  const auto& row = *context.state;
  std::set<std::string> field_names;
  for (const auto& r : context.references) {
    if (is_hidden_at(row, r.field)) continue;
    const bool is_array = is_in_list(row, r.field);
    links.push_back({name_at(row, r.field), &r, &*system.contexts[r.context].resource, is_array, refers_to_parent(context, r)});
    field_names.insert(links.back().name);
  }
  auto taken = reserved_link_names(system, context);
  for (auto& link : links) {
    if (link.is_parent) {
      link.name = link.target->singular;
      continue;
    }
    // A link never takes the name of another reference's field, as the link of "ownerId" would if there is also a field "owner".
    const auto field = link.name;
    const auto is_free = [&](const std::string& name) { return !taken.contains(name) && (name == field || !field_names.contains(name)); };
    if (const auto shortened = without_id_suffix(field); is_free(shortened)) link.name = shortened;
    while (!is_free(link.name)) link.name += "Ref";
    taken.insert(link.name);
  }
  return links;
}

void append_reference_links(std::string& out, const std::vector<reference_link>& links, std::string_view base, const value& state) {
  for (const auto& link : links) {
    if (link.is_parent) continue;
    const auto before_name = out.size();
    out.append(",\"").append(link.name).append(link.is_array ? "\":[" : "\":");
    const auto before_targets = out.size();
    const auto& path = link.declared->field;
    any_value_at(state.type().fields[path.front()], state.data(), std::span(path).subspan(1), [&](const scalar& target) {
      if (const auto below = path_of_target(target); !below.empty()) {
        out.append(out.size() > before_targets ? ",{\"href\":\"" : "{\"href\":\"").append(base);
        out.append("/").append(link.target->collection).append("/").append(below).append("\"}");
      }
      return false;  // continues with the next value
    });
    if (link.is_array)
      out += ']';
    else if (out.size() == before_targets)
      out.resize(before_name);
  }
}

}  // namespace crema::http
