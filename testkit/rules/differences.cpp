#include "testkit/rules/differences.hpp"

#include "core/encoding/json.hpp"

namespace crema::testing {

namespace {

void append_differences(std::string& lines, const std::string& path, const field_spec& f, const void* actual, const void* expected) {
  const auto is = f.get(actual), should = f.get(expected);
  if (is == should) return;
  const auto *const one = std::get_if<nested>(&is), *const other = std::get_if<nested>(&should);
  if (one == nullptr || other == nullptr || one->size() != other->size()) {
    lines += "\n  " + path + " is " + field_as_json(f, actual) + ", not " + field_as_json(f, expected);
    return;
  }
  for (std::size_t i = 0; i < one->size(); ++i) {
    const auto& part = one->field_at(i);
    const auto step = f.kind == field_kind::list ? "[" + std::to_string(i) + "]" : "." + std::string(part.name);
    append_differences(lines, path + step, part, one->holder_at(i), other->holder_at(i));
  }
}

}  // namespace

std::string field_as_json(const field_spec& f, const void* object) {
  const auto is = f.get(object);
  if (std::holds_alternative<std::monostate>(is)) return "null";
  if (const auto* const whole = std::get_if<nested>(&is)) {
    const bool is_list = f.kind == field_kind::list;
    std::string parts;
    for (std::size_t i = 0; i < whole->size(); ++i) {
      if (i > 0) parts += ',';
      if (!is_list) parts.append("\"").append(whole->field_at(i).name).append("\":");
      parts += field_as_json(whole->field_at(i), whole->holder_at(i));
    }
    return is_list ? "[" + parts + "]" : "{" + parts + "}";
  }
  auto text = to_text(f, object);
  if (f.kind == field_kind::integer || f.kind == field_kind::decimal || f.kind == field_kind::boolean) return text;
  std::string quoted;
  append_json_text(quoted, text);
  return quoted;
}

std::string differences(const value& actual, const value& expected) {
  if (!actual || !expected || &actual.type() != &expected.type()) return {};
  std::string lines;
  for (const auto& f : actual.type().fields) append_differences(lines, std::string(f.name), f, actual.data(), expected.data());
  return lines;
}

}  // namespace crema::testing
