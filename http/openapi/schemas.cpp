// JSON Schemas (2020-12) of requests and responses, generated from the field lists. Pure.
//
// Each field has one type, so that generated clients have plain fields. The server also accepts a number as a string and the reverse, but
// the schemas do not offer that. Response schemas are open, so that generated clients work with later releases.
#include <algorithm>
#include <map>

#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

namespace {

// A text must not contain control characters, except tabs and line ends.
constexpr std::string_view no_controls = "^[^\\u0000-\\u0008\\u000B\\u000C\\u000E-\\u001F]*$";

void add_null(json& schema) {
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

void describe(json& schema, const std::string& more) {
  const auto before = schema.value("description", std::string());
  schema["description"] = before.empty() ? more : before + " " + more;
}

json property_of(const field_spec& f, time_format times) {
  auto property = json_schema(f);
  if (f.kind == field_kind::record) property[record_mark] = true;
  if (f.kind == field_kind::time) {
    property.erase("format");
    property.update(with(time_schema(times), "type", property["type"]));
  }
  return f.example.empty() ? property : with_example(property, json_or_throw(f.example));
}

json response_property(const field_spec& f, time_format times);
json request_property(const field_spec& f, bool may_be_null);

// Adds the fields to a response schema. `required` lists the members that every response has, in the order of their declaration.
void add_response_properties(json& object, const field_list& fields, time_format times) {
  object["required"] = json::array();
  for (const auto& f : fields) {
    if (f.hidden) continue;
    object["properties"][std::string(f.name)] = response_property(f, times);
    if (!f.sparse) object["required"].push_back(f.name);
  }
  object["additionalProperties"] = false;
}

void add_request_properties(json& object, const field_list& fields) {
  object.erase("required");
  for (const auto& f : fields) {
    if (f.hidden) continue;
    object["properties"][std::string(f.name)] = request_property(f, !f.required && !f.omittable);
    if (f.required) object["required"].push_back(f.name);
  }
  object["additionalProperties"] = false;
}

json response_property(const field_spec& f, time_format times) {
  auto property = property_of(f, times);
  if (f.kind == field_kind::date && !f.required) add_null(property);  // an optional date is null until it is known
  if (f.personal) property.erase("minLength");                        // a personal field is empty if the row has no person
  if (f.kind == field_kind::record) add_response_properties(property, f.parts, times);
  if (f.kind == field_kind::list) {
    property["items"] = response_property(f.parts.front(), times);
    property.erase("minItems");  // applies only to requests
  }
  return property;
}

// Builds an example value for the field. Returns null if a required part has no example.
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

json request_property(const field_spec& f, bool may_be_null) {
  // Requests may always use RFC 3339, whichever time format the responses have.
  auto property = property_of(f, time_format::rfc3339);
  drop_null(property);
  if (f.kind == field_kind::text) property["pattern"] = f.sanitized_pattern.empty() ? no_controls : f.sanitized_pattern;
  if (f.kind == field_kind::record) add_request_properties(property, f.parts);
  if (f.kind == field_kind::list) property["items"] = request_property(f.parts.front(), f.parts.front().nullable);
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

// Returns a schema that allows the values of both `a` and `b`. If only one of them is read-only, returns the other, because a command that
// accepts a field takes precedence over a command that ignores it.
json widened(const json& a, const json& b) {
  if (a.contains("readOnly") != b.contains("readOnly")) return a.contains("readOnly") ? b : a;
  auto common = json::object();
  for (const auto& [rule, value] : a.items())
    if (b.value(rule, json()) == value) common[rule] = value;
  for (const auto* rule : {"type", "enum"}) {
    if (common.contains(rule) || !a.contains(rule) || !b.contains(rule)) continue;
    auto& values = common[rule] = json::array();
    for (const auto* side : {&a, &b})
      for (const auto& value : side->at(rule))
        if (std::find(values.begin(), values.end(), value) == values.end()) values.push_back(value);
  }
  return common;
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

json time_schema(time_format times) {
  // Spring writes the UTC offset without a colon, so its times do not have the format date-time.
  return with_example(times == time_format::rfc3339 ? formatted("date-time") : text, to_iso_text({1614227304716}, times));
}

json with_id(json row) {
  row["properties"]["id"] = with(at_least(1), "readOnly", true);
  row["required"].push_back("id");
  return row;
}

json row_schema(const system_declaration& system, const resource_declaration& r) {
  auto schema = json_schema(*r.row);
  auto& properties = schema["properties"];
  add_response_properties(schema, r.row->fields, time_format_of(system));
  for (const auto& f : r.row->fields)
    if (!f.hidden && !taken_by_a_command(r, f.name)) properties[std::string(f.name)]["readOnly"] = true;
  properties["_links"] = with(map_of(link_schema()), "readOnly", true);
  describe_references(schema, system, r);
  return system.is_spring_compatible ? schema : with_id(schema);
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

json body_schema(const json& row, const verb_declaration& v) {
  const auto& type = *v.command;
  json schema = {{"title", type.name}, {"type", "object"}};
  auto& properties = schema["properties"] = json::object();
  add_request_properties(schema, type.fields);
  if (!v.status.empty()) {
    properties["status"] = one_of({v.status});
    schema["x-crema-status"] = v.status;
    schema["required"].push_back("status");
  }
  const auto sent_back = with_id(row);
  for (const auto& [name, shown] : sent_back["properties"].items()) {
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

json merged_body_schema(const std::vector<json>& commands) {
  auto schema = described(object({}), "`status` selects the command. Send only the fields of that command.");
  auto& properties = schema["properties"];
  std::map<std::string, std::size_t> required_by;
  for (const auto& command : commands) {
    for (const auto& [name, property] : command["properties"].items())
      properties[name] = properties.contains(name) ? widened(properties[name], property) : property;
    for (const auto& name : command.value("required", json::array()))
      if (++required_by[name.get<std::string>()] == commands.size()) schema["required"].push_back(name);
  }
  // Make the writable fields non-nullable. A generated Go client sends null for each nullable field that is not set, even to a command that
  // does not know the field.
  for (auto& property : properties)
    if (!property.contains("readOnly")) drop_null(property);
  return with(schema, "x-crema-commands", commands);
}

json parameter_schema(const field_spec& f) {
  auto schema = property_of(f, time_format::rfc3339);
  drop_null(schema);
  if (f.kind == field_kind::text) {
    schema["pattern"] = no_controls;
    schema.erase("minLength");
  }
  // A client may search for a value outside the field's limits. The search is valid, and finds nothing.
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
