#include "core/values/merge_patch.hpp"

#include <algorithm>
#include <string_view>

namespace crema {

namespace {

bool takes_every_value_of(const field_spec& a, const field_spec& b) {  // NOLINT(misc-no-recursion): as deep as the declaration
  return a.name == b.name && a.kind == b.kind && a.nullable == b.nullable && a.literals == b.literals && a.member_min <= b.member_min &&
         a.member_max >= b.member_max && std::ranges::equal(a.parts, b.parts, takes_every_value_of);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the declaration
void keep_field(std::string_view path, const field_list& fields, void* command, const field_list& state_fields, const void* state) {
  const auto dot = path.find('.');
  const auto changed = std::ranges::find(fields, path.substr(0, dot), &field_spec::stored_name);
  const auto* const present = changed == fields.end() ? nullptr : replaced_field(*changed, state_fields);
  if (present == nullptr) return;  // the request comes from another version of the program
  const auto kept = present->get(state);
  if (dot == std::string_view::npos) return changed->set(command, kept);
  const auto sent = changed->get(command);
  const auto *const from = std::get_if<nested>(&kept), *const into = std::get_if<nested>(&sent);
  if (from == nullptr || into == nullptr) return;
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the record is a part of `command`
  keep_field(path.substr(dot + 1), changed->parts, const_cast<void*>(into->object), present->parts, from->object);
}

}  // namespace

const field_spec* replaced_field(const field_spec& changed, const field_list& state) {
  // The rule itself handles the absence of an omittable field, and the node fills in a hidden field.
  if (changed.omittable || changed.hidden) return nullptr;
  const auto same = std::ranges::find_if(state, [&](const field_spec& f) { return takes_every_value_of(changed, f); });
  return same == state.end() ? nullptr : &*same;
}

value with_kept_fields(const value& command, const kept_fields& kept, const value& state) {
  auto merged = command.type().copy(command.data());
  for (const auto& path : kept) keep_field(path, command.type().fields, merged.get(), state.type().fields, state.data());
  return {command.type(), std::move(merged)};
}

}  // namespace crema
