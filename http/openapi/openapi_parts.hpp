// Shared by the files of this folder: helpers that build parts of an OpenAPI document, and each file's entry points. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/openapi/openapi.hpp"

namespace crema::http::openapi {

using nlohmann::json;

inline json schema_ref(const std::string& name) { return {{"$ref", "#/components/schemas/" + name}}; }
/// A row may have the same name as a built-in schema, such as "session". So a row's schema has this temporary prefix until all other names
/// are known.
inline constexpr std::string_view row_prefix = "row:";
inline std::string row_component(const std::string& singular) { return std::string(row_prefix) + singular; }
/// Adds a suffix to a parameter's name. Code generators put schemas and parameters into one namespace, and a row may be called "size", for
/// example.
inline std::string parameter_component(const std::string& name) { return name + "Parameter"; }
inline json parameter_ref(const std::string& name) { return {{"$ref", "#/components/parameters/" + parameter_component(name)}}; }
inline json header_ref(const std::string& name) { return {{"$ref", "#/components/headers/" + name}}; }

/// Returns a copy of `part` with the member `name` added or replaced.
inline json with(json part, const char* name, json member) {
  part[name] = std::move(member);
  return part;
}

inline const json text = {{"type", "string"}};
inline const json number = {{"type", "integer"}, {"format", "int64"}};
inline const json decimal = {{"type", "number"}, {"format", "double"}};
inline const json boolean_schema = {{"type", "boolean"}};
inline const json any_object = {{"type", "object"}};

inline json list_of(json items) { return {{"type", "array"}, {"items", std::move(items)}}; }
inline json map_of(json values) { return with(any_object, "additionalProperties", std::move(values)); }
inline json one_of(const std::vector<std::string>& names) { return with(text, "enum", names); }
inline json matching(std::string_view pattern) { return with(text, "pattern", pattern); }
inline json formatted(const char* format) { return with(text, "format", format); }
inline json at_least(std::int64_t min) { return with(number, "minimum", min); }
inline json between(std::int64_t min, std::int64_t max) { return with(at_least(min), "maximum", max); }
inline json described(json schema, const std::string& description) { return with(std::move(schema), "description", description); }
inline json with_example(json schema, const json& example) { return with(std::move(schema), "examples", json::array({example})); }

inline const json positive = between(1, INT64_MAX);
inline const json not_empty = with(text, "minLength", 1);
inline const json trace_id = matching("^[0-9a-f]{32}$");

/// One member of an object, or several that have the same schema.
struct members {
  members(std::string_view name, json of) : names{name}, schema(std::move(of)) {}
  members(std::initializer_list<const char*> several, json of) : names(several.begin(), several.end()), schema(std::move(of)) {}
  std::vector<std::string_view> names;
  json schema;
};
/// Returns the schema of an object that allows additional members.
json open_object(const std::vector<members>& required, const std::vector<members>& optional = {});
/// Returns the schema of an object that allows only the listed members.
json object(const std::vector<members>& required, const std::vector<members>& optional = {});
json link_schema();
json time_schema(time_format times);

/// The response schema of a resource. Fields that no command accepts are read-only.
json row_schema(const system_declaration& system, const resource_declaration& resource);
/// Returns the row's schema with a required, read-only `id` added.
json with_id(json row);
/// Returns the schema of one command's request body. For a state transition, it includes the `status` that selects the command. `row` is
/// the resource's schema.
json body_schema(const json& row, const verb_declaration& verb);
/// Merges the body schemas of several commands into one object schema, because code generators handle `oneOf` badly. The original schemas
/// are kept in `x-crema-commands`.
json merged_body_schema(const std::vector<json>& commands);
/// Returns the schema of a query parameter that is compared with this field, as in a finder or a filter.
json parameter_schema(const field_spec& field);
/// A well-formed body, built from the fields' examples. Null if a required field has none.
json example_body(const verb_declaration& verb);
/// Makes a response schema extensible, since later releases may add members and enumeration values. Generated clients reject values outside
/// an `enum`, so `x-extensible-enum` is used instead.
void allow_additions(json& schema);

/// Removes value limits from a response schema. A later release may loosen them, and generated Python clients would then reject valid
/// responses.
void drop_limits(json& part);

/// This keyword marks the schema of money or of a nested record, until share_records() or drop_record_marks() removes it.
inline constexpr const char* record_mark = "x-crema-record";
/// Replaces each marked schema by a reference to a component. `requests` names the components that are bodies of requests.
void share_records(json& document, const std::set<std::string>& requests);
void drop_record_marks(json& part);

/// The parameters that filter a list. `finder` may be null. `reserved` has the names of the operation's other parameters.
json filters_of(const resource_declaration& r, const finder_declaration* finder, const std::vector<std::string_view>& reserved);
/// Adds the component for the filters that are not parameters of their own. filters_of() refers to it.
void add_further_filters(json& document, const resource_declaration& r);
/// The name and the sign of each operator of filters, for the console.
json operator_table();
/// `finder` is null for the collection itself. A declared sum can be sorted only by the fields that it has.
json sort_key_schema(const record_type& row, const finder_declaration* finder);
/// The names of the fields by which a whole collection can be sorted without a scan.
json indexed_fields(const resource_declaration& r);
json totals_parameters_of(const resource_declaration& r);
/// Adds the parameter `expand` to the reads of a context that has references, and `_embedded` to the schema of its rows.
void describe_expansion(json& document, const system_declaration& system, const context_declaration& context);

/// Adds the resource's references to the schema of its rows: their links, and a description of each field that is a reference.
void describe_references(json& row_schema, const system_declaration& system, const resource_declaration& resource);
/// Adds to the description of a write operation which constraints can reject the command, and with which status.
void describe_violations(json& operation, const system_declaration& system, const context_declaration& context, verb on);

/// `all` and `components` are components/schemas. The schemas of other responses to operators are derived (report_schema.hpp).
void add_request_schemas(json& all);
json health_schema(json& components);

json parameter(const char* in, std::string_view name, bool required, json schema, const std::string& description);
/// A schema under one media type.
inline json content(const char* media_type, const json& schema) { return {{media_type, {{"schema", schema}}}}; }
/// Returns an OpenAPI response object. `headers` are names in components/headers. traceparent and Cache-Control are always added.
json answer(const std::string& description, json media = nullptr, std::initializer_list<const char*> headers = {});

void add_webhooks(json& document, const system_declaration& system, const system_settings& settings);
/// Adds all paths except the webhooks, together with their tags and the schemas that only they use.
void add_paths(json& document, std::span<const fixed_path> rows, const system_declaration& system, const server_settings& settings);

}  // namespace crema::http::openapi
