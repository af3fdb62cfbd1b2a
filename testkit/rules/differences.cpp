#include "testkit/rules/differences.hpp"

#include "core/json.hpp"

namespace crema::testing {

std::string field_as_json(const field_spec& f, const void* object) {
  if (std::holds_alternative<std::monostate>(f.get(object))) return "null";
  auto text = to_text(f, object, time_form::rfc3339);
  if (f.kind == field_kind::integer || f.kind == field_kind::decimal || f.kind == field_kind::boolean) return text;
  std::string quoted;
  append_json_text(quoted, text);
  return quoted;
}

std::string differences(const value& actual, const value& expected) {
  if (!actual || !expected || &actual.type() != &expected.type()) return {};
  std::string lines;
  for (const auto& f : actual.type().fields) {
    const auto is = field_as_json(f, actual.data()), should = field_as_json(f, expected.data());
    if (is != should) lines.append("\n  ").append(f.name).append(" is ").append(is).append(", not ").append(should);
  }
  return lines;
}

}  // namespace crema::testing
