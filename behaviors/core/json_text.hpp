// Between JSON text and documents. Nobody else calls the library's parse() or dump(): each unit that did would compile them again.
//
// Pure; any thread. The parser does not recurse, so the depth bounds memory only.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "behaviors/core/result.hpp"

namespace crema {

/// A caller's text: nothing in it is taken for something else.
/// Refused (malformed): what is not JSON in UTF-8, is nested deeper, or names a member of an object twice, at any depth.
/// A number that is not a whole one of 64 bits is a binary value of its characters, as a double would round it: see number_text().
result<nlohmann::json> parse_json(std::string_view text, std::size_t depth_max);

/// The characters of a number that parse_json kept; empty for anything else.
std::string_view number_text(const nlohmann::json& j);

/// What a program has written. Where it is no JSON, the document is_discarded(), or the library's parse_error is thrown.
nlohmann::json json_or_discarded(std::string_view text);
nlohmann::json json_or_throw(std::string_view text);

/// On one line, or indented by so many spaces. Bytes that are not UTF-8 become U+FFFD.
std::string dump_json(const nlohmann::json& document, int indent = -1);
/// On one line, with all escaped that is not ASCII.
std::string dump_ascii_json(const nlohmann::json& document);

}  // namespace crema
