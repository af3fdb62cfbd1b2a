// A JSON text, parsed for reading only: what records are read from. Pure and thread-safe.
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
  number,   ///< any other
  string,
  array,
  object,
};

/// A value in a parsed_json, which owns its texts.
struct json_node {
  json_kind kind = json_kind::null;
  std::string_view name = {};         ///< of a member of an object
  std::string_view text = {};         ///< a string without escapes; a number's characters, which a double would round; "true" or "false"
  std::vector<json_node> items = {};  ///< of an array; the members of an object, sorted by name

  bool is(json_kind k) const noexcept { return kind == k; }
  /// The member with this name, or null.
  const json_node* find(std::string_view member) const noexcept;
};

struct parsed_json {
  json_node root;
  std::unique_ptr<char[]> texts = {};
};

/// The depth for documents that a program wrote. No record is nested as deeply.
inline constexpr std::size_t generated_json_depth_max = 256;

/// Parses untrusted JSON strictly. Invalid JSON or UTF-8, deeper nesting and duplicate member names are rejected as malformed.
result<parsed_json> parse_json(std::string_view text, std::size_t depth_max = generated_json_depth_max);

}  // namespace crema
