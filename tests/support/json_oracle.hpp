// Compares parse_json() with an independent parser.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/encoding/parsed_json.hpp"

namespace crema::tests {

inline bool has_same_value(const json_node& own, const nlohmann::json& other) {
  if (own.items.size() != (other.is_structured() ? other.size() : 0)) return false;
  switch (own.kind) {
    case json_kind::null: return other.is_null();
    case json_kind::boolean: return other.is_boolean() && other.dump() == own.text;
    case json_kind::integer: return other.is_number_integer() && other.dump() == own.text;
    case json_kind::number: return other.is_number_float() && other == nlohmann::json::parse(own.text);
    case json_kind::string: return other.is_string() && other.get<std::string>() == own.text;
    case json_kind::array: return other.is_array() && std::equal(own.items.begin(), own.items.end(), other.begin(), has_same_value);
    case json_kind::object:
      return other.is_object() && std::ranges::all_of(own.items, [&](const json_node& member) {
               const auto found = other.find(std::string(member.name));
               return found != other.end() && has_same_value(member, *found);
             });
  }
  return false;
}

/// parse_json() is stricter in three points: it limits the depth, refuses a name twice, and does not take a zero byte for the end.
inline bool is_parsed_as_by_nlohmann(std::string_view text) {
  const auto own = parse_json(text);
  if (text.find('\0') != std::string_view::npos) return !own;
  if (!own && (own.why().detail.starts_with("The body names") || own.why().detail.starts_with("The body is nested"))) return true;
  const auto other = nlohmann::json::parse(text, nullptr, false);
  return own ? has_same_value(own->root, other) : other.is_discarded();
}

}  // namespace crema::tests
