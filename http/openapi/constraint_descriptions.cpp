// Describes a context's unique constraints and references in an OpenAPI document. Hidden fields are never named. Pure.
#include <algorithm>
#include <set>

#include "core/values/nested.hpp"
#include "http/openapi/openapi_parts.hpp"
#include "http/resources/reference_links.hpp"

namespace crema::http::openapi {

namespace {

void add_sentence(json& part, const std::string& sentence) {
  const auto before = part.value("description", std::string());
  part["description"] = before.empty() ? sentence : before + " " + sentence;
}

std::string quoted_field(const record_type& row, const field_path& path) { return "`" + name_at(row, path) + "`"; }

template <class Texts>
std::string joined_by(const Texts& texts, std::string_view separator) {
  std::string all;
  for (const auto& one : texts) all.append(all.empty() ? "" : separator).append(one);
  return all;
}

// For a list of ids or keys, returns the schema of the list, because generated clients show no description of an item.
json& schema_of_field(json& row_schema, const record_type& row, const field_path& path) {
  auto* schema = &row_schema;
  const auto* fields = &row.fields;
  for (const auto at : path) {
    while (schema->contains("items")) schema = &schema->at("items");
    const auto& f = (*fields)[at];
    schema = &schema->at("properties").at(std::string(f.name));
    fields = &item_of(f).parts;
  }
  return *schema;
}

// Lists every link by name. A map would need one schema for both a link and an array of links, and code generators handle that badly.
json named_links_schema(const system_declaration& system, const context_declaration& c, const std::vector<reference_link>& links) {
  auto schema = object({{"self", link_schema()}, {c.resource->singular, link_schema()}});
  auto& properties = schema["properties"];
  if (c.parent) properties[system.contexts[c.parent->context].resource->singular] = link_schema();
  for (const auto& v : c.resource->verbs)
    if (v.on == verb::action) properties[v.action] = link_schema();
  for (const auto& link : links) {
    const auto field = quoted_field(*c.state, link.declared->field);
    properties[link.name] =
        link.is_array ? described(list_of(link_schema()), "A link to /" + link.target->collection + " for each value of " + field + ".")
                      : described(link_schema(), "The " + link.target->singular + " that " + field + " refers to, if any.");
  }
  return with(std::move(schema), "readOnly", true);
}

std::string duplicate_sentence(const context_declaration& c, const unique_declaration& unique) {
  const auto begin = "The response is 409 if another " + c.resource->singular + " has the same ";
  std::vector<std::string> names;
  for (const auto& path : unique.fields) {
    if (is_hidden_at(*c.state, path)) return begin + "unique values.";
    names.push_back(quoted_field(*c.state, path));
  }
  return begin + joined_by(names, " and ") + (unique.ignores_case ? ", ignoring case." : ".");
}

std::string missing_target_sentence(const context_declaration& c) {
  std::vector<std::string> names;
  for (const auto& r : c.references)
    if (!is_hidden_at(*c.state, r.field)) names.push_back(quoted_field(*c.state, r.field));
  if (names.size() < c.references.size()) names.emplace_back(names.empty() ? "a field" : "another field");
  return "The response is 422 if " + joined_by(names, " or ") + " refers to a resource that does not exist.";
}

std::string still_referenced_sentence(const system_declaration& system, const context_declaration& c) {
  std::set<std::string> referrers;
  for (const auto& other : system.contexts)
    for (const auto& r : other.references)
      if (r.context == c.index)
        referrers.insert(is_hidden_at(*other.state, r.field) ? "another resource" : "a resource in /" + other.resource->collection);
  return "The response is 409 if the command would remove the " + c.resource->singular + " while " + joined_by(referrers, " or ") +
         " refers to it.";
}

}  // namespace

void describe_references(json& row_schema, const system_declaration& system, const resource_declaration& resource) {
  const auto is_owner = [&](const context_declaration& c) { return c.resource && c.resource->collection == resource.collection; };
  const auto context = std::ranges::find_if(system.contexts, is_owner);
  if (context == system.contexts.end()) return;
  const auto links = reference_links(system, *context);
  if (links.empty()) return;
  row_schema["properties"]["_links"] = named_links_schema(system, *context, links);
  for (const auto& link : links) {
    const auto& path = link.declared->field;
    const std::string by = field_at(*context->state, path)->kind == field_kind::text ? "key" : "id";
    auto& field = schema_of_field(row_schema, *context->state, path);
    add_sentence(field, "Refers to /" + link.target->collection + " by " + by + "; see the link `" + link.name + "`.");
    field["x-crema-reference"] = {{"collection", link.target->collection}, {"by", by}, {"link", link.name}};
  }
}

void describe_violations(json& operation, const system_declaration& system, const context_declaration& context, verb on) {
  if (on != verb::remove) {
    for (const auto& unique : context.uniques) add_sentence(operation, duplicate_sentence(context, unique));
    if (!context.references.empty()) add_sentence(operation, missing_target_sentence(context));
  }
  if (on != verb::create && context.is_referenced) add_sentence(operation, still_referenced_sentence(system, context));
}

}  // namespace crema::http::openapi
