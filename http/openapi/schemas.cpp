// JSON Schemas (2020-12) of requests and responses, generated from the field lists. Pure.
//
// Requests are lenient: a number as a string, a string as a number, null for an omitted field, and members read with the resource. Request
// schemas list these forms, because they forbid everything else. Responses use the first listed form. Response schemas are open, so that
// generated clients work with later releases.
#include <algorithm>
#include <limits>

#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

namespace {

// Texts may have no control characters but tab and newline.
constexpr std::string_view no_controls = "^[^\\u0000-\\u0008\\u000B-\\u001F]*$";

void add_null(json& schema) {
  if (schema.contains("anyOf")) return schema["anyOf"].push_back({{"type", "null"}});
  if (schema.contains("enum")) {
    auto& values = schema["enum"];
    if (std::find(values.begin(), values.end(), nullptr) == values.end()) values.push_back(nullptr);
  }
  auto& types = schema["type"];
  if (!types.is_array()) types = json::array({types});
  if (std::find(types.begin(), types.end(), "null") == types.end()) types.push_back("null");
}

void drop_null(json& schema) {
  if (auto& types = schema["type"]; types.is_array()) {
    std::erase(types.get_ref<json::array_t&>(), json("null"));
    if (types.size() == 1) types = json(types[0]);
  }
  if (schema.contains("enum")) std::erase(schema["enum"].get_ref<json::array_t&>(), json(nullptr));
}

// Not a list of types: generators of clients drop the format of those, and make an int32 of an int64.
void add_form(json& schema, json other) {
  json first = json::object();
  for (const auto* rule : {"type", "format", "enum", "minimum", "maximum", "minLength", "maxLength", "pattern"}) {
    if (!schema.contains(rule)) continue;
    first[rule] = std::move(schema[rule]);
    schema.erase(rule);
  }
  schema["anyOf"] = json::array({std::move(first), std::move(other)});
}

std::size_t digits_of(std::int64_t n) { return std::to_string(n).size(); }

// Decimal texts that are surely within the limits: the last digit that would have to be compared is left out.
std::string digits_form(const field_spec& f) {
  if (f.max < 10) return "[" + std::to_string(std::max<std::int64_t>(f.min, 0)) + "-" + std::to_string(f.max) + "]";
  const auto most = f.max == std::numeric_limits<std::int64_t>::max() ? 18 : digits_of(f.max) - 1;
  const auto least = f.min <= 1 ? 1 : digits_of(f.min) + 1;
  const auto count = "{" + std::to_string(least - 1) + "," + std::to_string(std::max(least, most) - 1) + "}";
  return f.min <= 0 ? "[0-9][0-9]" + count : "0*[1-9][0-9]" + count;
}

// The integers that are texts of at most `length` characters, and that a reader of JSON holds.
json integers_of_length(std::size_t length) {
  constexpr std::size_t digits_max = std::numeric_limits<std::uint64_t>::digits10 + 1;
  if (length >= digits_max) return with(at_least(INT64_MIN), "maximum", UINT64_MAX);
  std::int64_t power = 1;  // of ten
  for (std::size_t i = 1; i < length; ++i) power *= 10;
  return with(at_least(1 - power), "maximum", (static_cast<std::uint64_t>(power) * 10) - 1);  // the sign is a character too
}

// A number may come as a text, an integer as the text of a field.
void accept_other_forms(json& schema, const field_spec& f) {
  switch (f.kind) {
    case field_kind::integer: return add_form(schema, matching("^" + digits_form(f) + "$"));
    case field_kind::decimal: return add_form(schema, matching("^" + digits_form(f) + "(\\.[0-9]{1,2})?$"));
    case field_kind::boolean: return add_form(schema, one_of({"true", "false"}));
    case field_kind::text:
      schema["pattern"] = f.sanitized_pattern.empty() ? no_controls : f.sanitized_pattern;
      if (f.keep == nullptr && f.min_length <= 1) add_form(schema, integers_of_length(f.max_length));
      return;
    case field_kind::record:
    case field_kind::list:
    case field_kind::time:
    case field_kind::date:
    case field_kind::literal: return;
  }
}

void describe(json& schema, const std::string& more) {
  const auto before = schema.value("description", std::string());
  schema["description"] = before.empty() ? more : before + " " + more;
}

json property_of(const field_spec& f, time_format times) {
  auto property = json_schema(f);
  if (f.kind == field_kind::time && times == time_format::rfc3339)
    property = with_example(with(property, "format", "date-time"), "2021-02-25T04:28:24.716Z");
  return f.example.empty() ? property : with_example(property, json_or_throw(f.example));
}

json answered_property(const field_spec& f, time_format times);
json sent_property(const field_spec& f, bool may_be_null);

// `required` lists the members that are always answered, in the order of their declaration.
void add_answered(json& object, const field_list& fields, time_format times) {
  object["required"] = json::array();
  for (const auto& f : fields) {
    if (f.hidden) continue;
    object["properties"][std::string(f.name)] = answered_property(f, times);
    if (!f.sparse) object["required"].push_back(f.name);
  }
  object["additionalProperties"] = false;
}

void add_sent(json& object, const field_list& fields) {
  object.erase("required");
  for (const auto& f : fields) {
    if (f.hidden) continue;
    object["properties"][std::string(f.name)] = sent_property(f, !f.required && !f.omittable);
    if (f.required) object["required"].push_back(f.name);
  }
  object["additionalProperties"] = false;
}

json answered_property(const field_spec& f, time_format times) {
  auto property = property_of(f, times);
  if (f.kind == field_kind::date && !f.required) add_null(property);  // a day that is not known yet
  if (f.personal) property.erase("minLength");                        // a row may belong to nobody
  if (f.kind == field_kind::record) add_answered(property, f.parts, times);
  if (f.kind == field_kind::list) {
    property["items"] = answered_property(f.parts.front(), times);
    property.erase("minItems");  // applies only to requests
  }
  return property;
}

// Null where a part that is required has no example.
json example_of(const field_spec& f);

json example_of(const field_list& fields) {
  json object = json::object();
  for (const auto& f : fields) {
    if (f.hidden) continue;
    auto example = f.required || !f.example.empty() ? example_of(f) : json();
    if (example.is_null() && f.required) return nullptr;
    if (!example.is_null()) object[std::string(f.name)] = std::move(example);
  }
  return object;
}

json example_of(const field_spec& f) {
  if (!f.example.empty()) return json_or_throw(f.example);
  if (!f.has_parts()) return nullptr;
  if (f.kind == field_kind::list) {
    const auto item = example_of(f.parts.front());
    return item.is_null() ? item : json(std::max<std::size_t>(f.min_items, 1), item);
  }
  auto object = example_of(f.parts);
  if (f.is_money) object["amount"] = std::clamp(object["amount"].get<std::int64_t>(), f.parts.front().min, f.parts.front().max);
  return object;
}

json sent_property(const field_spec& f, bool may_be_null) {
  auto property = property_of(f, time_format::rfc3339);  // it is accepted whichever form the answers have
  drop_null(property);
  accept_other_forms(property, f);
  if (f.kind == field_kind::record) add_sent(property, f.parts);
  if (f.kind == field_kind::list) property["items"] = sent_property(f.parts.front(), f.parts.front().nullable);
  if (may_be_null) add_null(property);
  if (f.kind == field_kind::decimal) describe(property, "At most six decimal places.");
  for (const auto other : f.aliases) describe(property, "May be sent as `" + std::string(other) + "` too.");
  return property;
}

bool taken_by_a_command(const resource_declaration& r, std::string_view name) {
  return std::any_of(r.verbs.begin(), r.verbs.end(), [&](const verb_declaration& v) {
    const auto* f = v.command->find(name);
    return (f != nullptr && !f->hidden) || (name == "status" && !v.status.empty());
  });
}

}  // namespace

json open_object(const std::vector<members>& required, const std::vector<members>& optional) {
  auto schema = any_object;
  auto& properties = schema["properties"] = json::object();
  const auto add = [&](const members& m) {
    for (const auto name : m.names) properties[std::string(name)] = m.schema;
  };
  std::ranges::for_each(required, add);
  for (const auto& property : properties.items()) schema["required"].push_back(property.key());
  std::ranges::for_each(optional, add);
  return schema;
}

json object(const std::vector<members>& required, const std::vector<members>& optional) {
  return with(open_object(required, optional), "additionalProperties", false);
}

json link_schema() { return object({{"href", text}}, {{"templated", boolean_schema}}); }

json row_schema(const resource_declaration& r, time_format times) {
  auto schema = json_schema(*r.row);
  auto& properties = schema["properties"];
  add_answered(schema, r.row->fields, times);
  for (const auto& f : r.row->fields)
    if (!f.hidden && !taken_by_a_command(r, f.name)) properties[std::string(f.name)]["readOnly"] = true;
  if (!properties.contains("id")) properties["id"] = with(at_least(1), "readOnly", true);
  properties["_links"] = with(map_of(link_schema()), "readOnly", true);
  return schema;
}

void allow_additions(json& schema) {
  if (const auto values = schema.find("enum"); values != schema.end()) {
    std::erase(values->get_ref<json::array_t&>(), json(nullptr));
    schema["x-extensible-enum"] = std::move(*values);
    schema.erase("enum");
  }
  if (schema.contains("properties")) {
    for (auto& property : schema["properties"]) allow_additions(property);
    schema["additionalProperties"] = true;
  }
  for (const auto* inner : {"items", "additionalProperties"})
    if (schema.contains(inner) && schema[inner].is_object()) allow_additions(schema[inner]);
}

json body_schema(const resource_declaration& r, const verb_declaration& v, time_format times) {
  const auto& type = *v.command;
  json schema = {{"title", type.name}, {"type", "object"}};
  auto& properties = schema["properties"] = json::object();
  add_sent(schema, type.fields);
  if (!v.status.empty()) {
    properties["status"] = {{"type", "string"}, {"const", v.status}};
    schema["required"].push_back("status");
  }
  const auto row = row_schema(r, times);
  for (const auto& [name, shown] : row["properties"].items()) {
    if (properties.contains(name) || name == "_links") continue;
    auto& property = properties[name] = shown;
    add_null(property);
    property["readOnly"] = true;
    describe(property, v.on == verb::create ? "Assigned by the server; send null." : "Read-only: send the current value or null.");
  }
  for (const auto* name : {"_links", "_embedded"})
    properties[name] = {{"type", {"object", "null"}}, {"readOnly", true}, {"description", "Ignored in requests."}};
  if (auto example = example_body(v); !example.is_null()) schema["examples"] = json::array({std::move(example)});
  return schema;
}

json parameter_schema(const field_spec& f) {
  auto schema = property_of(f, time_format::rfc3339);
  drop_null(schema);
  if (f.kind == field_kind::text) {
    schema["pattern"] = no_controls;
    schema.erase("minLength");
  }
  // A value beyond the field's limits is a fair question: it finds nothing.
  if (f.kind == field_kind::integer) schema.update(between(INT64_MIN, INT64_MAX));
  if (f.kind == field_kind::decimal)
    for (const auto* limit : {"minimum", "maximum"}) schema.erase(limit);
  return schema;
}

json example_body(const verb_declaration& v) {
  auto body = example_of(v.command->fields);
  if (!body.is_null() && !v.status.empty()) body["status"] = v.status;
  return body;
}

}  // namespace crema::http::openapi
