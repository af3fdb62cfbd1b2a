// Moves the schemas of money and of nested records into components/schemas, so that a generated client has one class for each of them, and
// not one for each field. Pure.
#include <algorithm>
#include <map>
#include <utility>

#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

namespace {

// These keywords describe the field that has the record, so they stay beside the reference.
constexpr const char* keywords_of_field[] = {"description", "examples", "readOnly"};

class record_namer {
 public:
  explicit record_namer(json& schemas) : schemas_(schemas) {}

  // `is_request` says whether the schema is a part of a request's body, which allows no additions.
  void share_inside(json& schema, bool is_request) {
    if (const auto properties = schema.find("properties"); properties != schema.end())
      for (const auto& [name, property] : properties->items()) share(property, name, is_request);
    if (const auto commands = schema.find("x-crema-commands"); commands != schema.end())
      for (auto& command : *commands) share_inside(command, is_request);
  }
  json take() && { return std::move(added_); }

 private:
  void share(json& schema, const std::string& field, bool is_request) {
    if (!schema.is_object()) return;
    // A read-only member of a request has the schema of the response.
    const bool is_input = is_request && !schema.contains("readOnly");
    if (is_request && !is_input && (schema.contains(record_mark) || schema.contains("items"))) {
      allow_additions(schema);
      drop_limits(schema);
    }
    if (schema.contains("items")) return share(schema["items"], field + "Item", is_input);
    share_inside(schema, is_input);
    if (schema.erase(record_mark) == 0) return;
    auto use = json::object();
    for (const auto* keyword : keywords_of_field) {
      if (schema.contains(keyword)) use[keyword] = schema[keyword];
      schema.erase(keyword);
    }
    const bool is_nullable = std::exchange(schema["type"], "object").is_array();
    const auto reference = schema_ref(name_for(schema, (schema.contains("x-money") ? "money" : field) + (is_input ? "Input" : "")));
    use.update(is_nullable ? json{{"anyOf", json::array({reference, {{"type", "null"}}})}} : reference);
    schema = std::move(use);
  }

  // Equal schemas get one name, which comes from the first field that has the schema.
  const std::string& name_for(const json& record, const std::string& wanted) {
    const auto [at, is_new] = names_.try_emplace(record, wanted);
    for (int n = 2; is_new && (schemas_.contains(at->second) || added_.contains(at->second)); ++n) at->second = wanted + std::to_string(n);
    if (is_new) added_[at->second] = record;
    return at->second;
  }

  const json& schemas_;
  json added_ = json::object();
  std::map<json, std::string> names_;
};

}  // namespace

void drop_record_marks(json& part) {
  if (part.is_object()) part.erase(record_mark);
  if (part.is_structured())
    for (auto& inner : part) drop_record_marks(inner);
}

void share_records(json& document, const std::set<std::string>& requests) {
  auto& schemas = document["components"]["schemas"];
  record_namer namer(schemas);
  for (const bool is_request : {false, true})
    for (const auto& [name, schema] : schemas.items())
      if (requests.contains(name) == is_request) namer.share_inside(schema, is_request);
  // The result of a declared sum is described in its operation.
  const json::json_pointer array_item("/get/responses/200/content/application~1json/schema/items");
  for (auto& path : document["paths"]) {
    if (!path.contains(array_item)) continue;
    drop_limits(path[array_item]);
    namer.share_inside(path[array_item], false);
  }
  schemas.update(std::move(namer).take());
  drop_record_marks(document);
}

}  // namespace crema::http::openapi
