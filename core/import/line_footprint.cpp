#include "core/import/line_footprint.hpp"

#include <algorithm>
#include <optional>
#include <span>

#include "core/base/text/case_folding.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

std::string footprint_text(const scalar& s) {
  if (const auto* const text = std::get_if<std::string_view>(&s)) return std::string(*text);
  if (const auto* const integer = std::get_if<std::int64_t>(&s)) return std::to_string(*integer);
  if (const auto* const flag = std::get_if<bool>(&s)) return *flag ? "true" : "false";
  std::string number;
  append_text(number, std::get<decimal>(s));
  return number;
}

// The field that has a name: an item of a list goes by the name of its list.
const field_spec& named_field(const field_place& at) {
  const auto* named = &at;
  while (named->outer != nullptr && named->outer->field.kind == field_kind::list) named = named->outer;
  return named->field;
}

// The command's values that may end up in the state's fields at `paths`.
struct candidate_values {
  std::vector<std::string> namesakes;  // of the fields that have the name of one of those fields
  std::vector<std::string> others;     // of the fields that have a fitting kind, and a name that the state lacks, such as `newEmail`
  bool has_null = false;               // in a namesake

  candidate_values(const record_type& state, std::span<const field_path> paths, const value& command) {
    for_each_value(command, [&](const field_place& at, const scalar& s) {
      if (at.field.has_parts()) return;
      const auto name = named_field(at).name;
      bool is_namesake = false, fits = false, is_in_state = false;
      for (const auto& path : paths) {
        const auto* const holder = path.size() > 1 ? &field_at(state, std::span(path).first(path.size() - 1))->parts : &state.fields;
        is_namesake = is_namesake || (*holder)[path.back()].name == name;
        fits = fits || field_at(state, path)->kind == at.field.kind;
      }
      if (s == scalar()) return void(has_null = has_null || is_namesake);
      if (is_namesake) return namesakes.push_back(footprint_text(s));
      for_each_field(state.fields, [&](const field_spec& f) { is_in_state = is_in_state || f.name == name; });
      if (fits && !is_in_state) others.push_back(footprint_text(s));
    });
  }
};

}  // namespace

line_footprint footprint_of(const context_declaration& context, const value& command, const std::string& receiver) {
  line_footprint footprint;
  if (!receiver.empty()) footprint.claims.push_back(receiver);
  for (std::size_t i = 0; i < context.uniques.size(); ++i) {
    const auto& unique = context.uniques[i];
    const candidate_values values(*context.state, unique.fields, command);
    if (values.has_null) continue;
    // No text contains a zero byte, so these claims differ from each other, and from every key.
    const auto claim = [&](const std::string& text) {
      footprint.claims.push_back('\0' + std::to_string(i) + '\0' + (unique.ignores_case ? case_folded(text) : text));
    };
    std::string together;
    for (const auto& text : values.namesakes) together += text + '\0';
    together.empty() ? void(std::ranges::for_each(values.others, claim)) : claim(together);
  }
  for (const auto& reference : context.references) {
    if (reference.context != context.index) continue;
    const candidate_values values(*context.state, {&reference.field, 1}, command);
    const auto& targets = values.namesakes.empty() && !values.has_null ? values.others : values.namesakes;
    footprint.references.insert(footprint.references.end(), targets.begin(), targets.end());
  }
  return footprint;
}

bool earlier_lines::add(const line_footprint& next) {
  const auto is_claimed = [&](const std::string& text) { return claims_.contains(text); };
  const auto is_used = [&](const std::string& text) { return is_claimed(text) || references_.contains(text); };
  const bool is_independent = std::ranges::none_of(next.claims, is_used) && std::ranges::none_of(next.references, is_claimed);
  claims_.insert(next.claims.begin(), next.claims.end());
  references_.insert(next.references.begin(), next.references.end());
  return is_independent;
}

}  // namespace crema
