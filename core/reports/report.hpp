// Writes a report for operators as JSON, reads it back, and merges it with the same report of another shard (ADR 172). Its OpenAPI schema
// is derived from the same type (http/openapi/report_schema.hpp).
//
// A report is a struct that lists its fields once, each with its name and its merge rule:
//
//   static void fields(auto&& f, auto&... r) { f("restarts", sum, r.restarts...); }
//
// A field that is an empty optional is omitted from the JSON, and is ignored in a merge. A struct with a `schema_name` is a component of
// the OpenAPI document.
#pragma once

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace crema::reports {

using nlohmann::json;

template <class T, template <class...> class Template>
inline constexpr bool is_a = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool is_a<Template<Arguments...>, Template> = true;
template <class T>
inline constexpr bool is_list = is_a<T, std::vector> || is_a<T, std::set>;
template <class T>
inline constexpr bool is_plain = std::is_arithmetic_v<T> || std::is_same_v<T, std::string> || std::is_same_v<T, json>;

template <class T>
json write(const T& from) {
  if constexpr (is_plain<T>) {
    return json(from);
  } else if constexpr (is_a<T, std::optional>) {
    return from ? reports::write(*from) : json();
  } else if constexpr (is_list<T>) {
    auto to = json::array();
    for (const auto& item : from) to.push_back(reports::write(item));
    return to;
  } else if constexpr (is_a<T, std::map>) {
    auto to = json::object();
    for (const auto& [name, item] : from) to[name] = reports::write(item);
    return to;
  } else {
    auto to = json::object();
    const auto write_field = [&to]<class Member>(const char* name, const auto&, const Member& member) {
      if constexpr (!is_a<Member, std::optional>)
        to[name] = reports::write(member);
      else if (member)
        to[name] = reports::write(*member);
    };
    T::fields(write_field, from);
    return to;
  }
}

/// Reads a report from JSON. Microservices may run different versions, so an unknown field is skipped, and a missing field keeps its
/// default. Throws json::exception if a field has the wrong type.
template <class T>
T read(const json& from) {
  if constexpr (is_plain<T>) {
    return from.get<T>();
  } else if constexpr (is_a<T, std::optional>) {
    return T(std::in_place, reports::read<typename T::value_type>(from));
  } else if constexpr (is_list<T>) {
    T to;
    for (const auto& item : from) to.insert(to.end(), reports::read<typename T::value_type>(item));
    return to;
  } else if constexpr (is_a<T, std::map>) {
    T to;
    for (const auto& item : from.items()) to.emplace(item.key(), reports::read<typename T::mapped_type>(item.value()));
    return to;
  } else {
    T to;
    const auto read_field = [&from]<class Member>(const char* name, const auto&, Member& member) {
      if (const auto at = from.find(name); at != from.end()) member = reports::read<Member>(*at);
    };
    T::fields(read_field, to);
    return to;
  }
}

/// For a text that is omitted if it is empty.
inline std::optional<std::string> unless_empty(std::string text) { return text.empty() ? std::nullopt : std::optional(std::move(text)); }

// The merge rules. Each rule merges another shard's value of a field (`other`) into the value that has been merged so far (`into`).

inline constexpr auto sum = [](auto& into, const auto& other) { into += other; };
inline constexpr auto highest = [](auto& into, const auto& other) { into = std::max(into, other); };
inline constexpr auto lowest = [](auto& into, const auto& other) { into = std::min(into, other); };
/// The merged flag is set only if the flag is set in every shard.
inline constexpr auto everywhere = [](bool& into, bool other) { into = into && other; };
/// Keeps the value of the first shard that has the field. Use it for names, settings and explanations, and in entries
/// that are never merged.
inline constexpr auto first = [](auto&, const auto&) {};
inline constexpr auto appended = [](auto& into, const auto& other) { into.insert(into.end(), other.begin(), other.end()); };
inline constexpr auto united = [](auto& into, const auto& other) { into.insert(other.begin(), other.end()); };

/// Keeps the worse of two states. An unknown state, which another version may report, counts as the worst.
struct worst {
  std::span<const std::string_view> from_best_to_worst;

  void operator()(std::string& into, std::string_view other) const {
    if (std::ranges::find(from_best_to_worst, other) > std::ranges::find(from_best_to_worst, std::string_view(into))) into = other;
  }
};

/// Merges a report, or a part of it, by the rules of its fields.
struct by_fields {
  template <class Report>
  void operator()(Report& into, const Report& other) const {
    const auto merge_field = []<class Member>(const char*, const auto& rule, Member& own, const Member& more) {
      if constexpr (!is_a<Member, std::optional>)
        rule(own, more);
      else if (own && more)
        rule(*own, *more);
      else if (more)
        own = more;
    };
    Report::fields(merge_field, into, other);
  }
};

/// Merges the parts that have the same name, and keeps all other parts unchanged.
struct by_name {
  template <class Part>
  void operator()(std::vector<Part>& into, const std::vector<Part>& other) const {
    for (const auto& part : other) {
      const auto same = std::ranges::find(into, part.name, &Part::name);
      same == into.end() ? into.push_back(part) : by_fields()(*same, part);
    }
  }
  template <class Part>
  void operator()(std::map<std::string, Part>& into, const std::map<std::string, Part>& other) const {
    for (const auto& [name, part] : other)
      if (const auto [same, is_new] = into.try_emplace(name, part); !is_new) by_fields()(same->second, part);
  }
};

/// A merge rule, with what the field's schema says beyond its C++ type.
template <class Rule>
struct annotated {
  Rule rule;
  std::string_view description = {};
  std::span<const std::string_view> values = {};
  std::string_view keywords = {};  ///< a JSON merge patch of the schema

  void operator()(auto& into, const auto& other) const { rule(into, other); }
};
using first_rule = std::remove_const_t<decltype(first)>;

template <class Rule = first_rule>
constexpr annotated<Rule> about(std::string_view description, Rule rule = {}) {
  return {rule, description};
}
constexpr annotated<first_rule> one_of(std::span<const std::string_view> values) { return {.rule = first, .values = values}; }
template <class Rule = first_rule>
constexpr annotated<Rule> with_keywords(std::string_view keywords, Rule rule = {}) {
  return {.rule = rule, .keywords = keywords};
}

}  // namespace crema::reports
