// A read-only JSON document, from which records are read. Unlike nlohmann::json, it keeps the exact digits of numbers. Pure and
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include <crema/result.hpp>

namespace crema {

enum class json_kind : std::uint8_t {
  null,
  boolean,
  integer,  ///< has no fraction or exponent, and fits in 64 bits
  number,   ///< any other number
  string,
  array,
  object,
};

/// One value in a parsed_json. The parsed_json owns the strings that the value points to.
struct json_node {
  json_kind kind = json_kind::null;
  std::string_view name = {};  ///< the value's name, if it is a member of an object
  /// A string with its escapes resolved, "true" or "false", or the characters of a number. Numbers are kept as text because a double would
  /// round them.
  std::string_view text = {};
  std::vector<json_node> items = {};  ///< the items of an array, or the members of an object, sorted by name

  bool is(json_kind k) const noexcept { return kind == k; }
  /// The member with this name, or null.
  const json_node* find(std::string_view member) const noexcept;
};

struct parsed_json {
  json_node root;
  std::unique_ptr<char[]> texts = {};
};

/// The depth limit for documents that a program wrote. No record is nested this deeply.
inline constexpr std::size_t generated_json_depth_max = 256;

/// Parses untrusted JSON strictly. Invalid JSON or UTF-8, nesting deeper than `depth_max`, and duplicate member names are rejected as
/// malformed.
result<parsed_json> parse_json(std::string_view text, std::size_t depth_max = generated_json_depth_max);

}  // namespace crema
