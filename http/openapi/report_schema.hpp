// Derives the OpenAPI schema of a report from its type (core/reports/report.hpp). The console's types are generated from these schemas.
#pragma once

#include <string>
#include <vector>

#include "core/encoding/json.hpp"
#include "core/reports/report.hpp"
#include "http/openapi/openapi_parts.hpp"

namespace crema::http::openapi {

/// Adds to a field's schema what its merge rule tells.
template <class Rule>
void annotate(json& schema, const Rule& rule) {
  if constexpr (std::is_same_v<Rule, reports::worst>) {
    schema["enum"] = std::vector(rule.from_best_to_worst.begin(), rule.from_best_to_worst.end());
  } else if constexpr (reports::is_a<Rule, reports::annotated>) {
    annotate(schema, rule.rule);
    if (!rule.description.empty()) schema["description"] = rule.description;
    if (!rule.values.empty()) schema["enum"] = std::vector(rule.values.begin(), rule.values.end());
    if (!rule.keywords.empty()) schema.merge_patch(json_or_throw(rule.keywords));
  }
}

template <class T>
json schema_of_report(json& components);

template <class T>
json schema_of_fields(json& components) {
  std::vector<members> required, optional;
  const auto add = [&]<class Member>(const char* name, const auto& rule, const Member& /*member*/) {
    auto& added = (reports::is_a<Member, std::optional> ? optional : required).emplace_back(name, schema_of_report<Member>(components));
    annotate(added.schema, rule);
  };
  const T any;
  T::fields(add, any);
  auto schema = object(required, optional);
  if constexpr (requires { T::example; }) schema["examples"] = json::array({json_or_throw(T::example)});
  if constexpr (requires { T::description; }) schema["description"] = T::description;
  return schema;
}

/// Adds each struct that has a `schema_name` to `components`, and refers to it there.
template <class T>
json schema_of_report(json& components) {
  if constexpr (std::is_same_v<T, bool>) {
    return boolean_schema;
  } else if constexpr (std::is_arithmetic_v<T>) {
    return std::is_integral_v<T> ? number : decimal;
  } else if constexpr (reports::is_plain<T>) {
    return std::is_same_v<T, json> ? any_object : text;
  } else if constexpr (reports::is_a<T, std::optional>) {
    return schema_of_report<typename T::value_type>(components);
  } else if constexpr (reports::is_list<T>) {
    return list_of(schema_of_report<typename T::value_type>(components));
  } else if constexpr (reports::is_a<T, std::map>) {
    return map_of(schema_of_report<typename T::mapped_type>(components));
  } else if constexpr (requires { T::schema_name; }) {
    const std::string name(T::schema_name);
    // The name is entered first, so that a type may contain itself.
    if (components.emplace(name, nullptr).second) components[name] = schema_of_fields<T>(components);
    return schema_ref(name);
  } else {
    return schema_of_fields<T>(components);
  }
}

template <class... Reports>
void add_schemas_of(json& components) {
  (schema_of_report<Reports>(components), ...);
}

}  // namespace crema::http::openapi
