#include "core/values/nested.hpp"

#include <algorithm>
#include <map>

namespace crema {

namespace {

// Calls `replace` for a value and its nested values, and numbers them in the order of the visit. A second walk over a copy of the record
// can then find the same values by their numbers.
template <class Replace>
void walk_to_replace(const field_place& at, const void* holder, std::size_t& count, const Replace& replace) {
  const auto s = at.field.get(holder);
  if (replace(at, holder, s, count++)) return;
  if (const auto* const parts = std::get_if<nested>(&s))
    for (std::size_t i = 0; i < parts->size(); ++i) walk_to_replace({parts->field_at(i), &at, i}, parts->holder_at(i), count, replace);
}

template <class Replace>
void walk_to_replace(const record_type& type, const void* object, const Replace& replace) {
  std::size_t count = 0;
  for (const auto& f : type.fields) walk_to_replace({f}, object, count, replace);
}

struct excess {
  std::size_t items = 0;
  std::string path;  // the path of the last list that has too many items
  std::size_t bound = 0;
};

// Counts the items by which the lists in a value exceed their length limits. This check runs after each command, so to save time it skips
// the values that cannot contain a list.
void add_excess(const field_place& at, const void* holder, excess& found) {
  const auto s = at.field.get(holder);
  const auto* const parts = std::get_if<nested>(&s);
  if (parts == nullptr) return;
  const auto size = parts->size();
  if (at.field.kind == field_kind::list && size > at.field.max_items)
    found = {found.items + size - at.field.max_items, at.path(), at.field.max_items};
  if (std::ranges::none_of(at.field.parts, &field_spec::has_list)) return;
  for (std::size_t i = 0; i < size; ++i)
    if (const auto& part = parts->field_at(i); part.has_list) add_excess({part, &at, i}, parts->holder_at(i), found);
}

excess excess_of(const value& v) {
  excess found;
  for (const auto& f : v.type().fields)
    if (f.has_list) add_excess({f}, v.data(), found);
  return found;
}

}  // namespace

std::string field_place::path() const {
  if (outer == nullptr) return std::string(field.name);
  if (outer->field.kind == field_kind::list) return outer->path() + "[" + std::to_string(index) + "]";
  return outer->path().append(".").append(field.name);
}

const field_spec* find_field(const field_list& fields, std::string_view name) noexcept {
  for (const auto& f : fields)
    if (f.name == name || std::ranges::find(f.aliases, name) != f.aliases.end()) return &f;
  return nullptr;
}

bool replace_values(value& v, const std::function<std::optional<replacement>(const field_place&, const scalar&)>& choose) {
  std::map<std::size_t, replacement> chosen;
  walk_to_replace(v.type(), v.data(), [&](const field_place& at, const void*, const scalar& s, std::size_t number) {
    auto other = choose(at, s);
    return other && chosen.emplace(number, std::move(*other)).second;
  });
  if (chosen.empty()) return false;
  auto copy = v.type().copy(v.data());
  walk_to_replace(v.type(), copy.get(), [&](const field_place& at, const void* holder, const scalar&, std::size_t number) {
    const auto other = chosen.find(number);
    if (other == chosen.end()) return false;
    const auto& text = other->second.text;
    at.field.set(const_cast<void*>(holder), text ? scalar(*text) : scalar());  // NOLINT(*-const-cast): `holder` is a part of `copy`
    return true;
  });
  v = value(v.type(), std::move(copy));
  return true;
}

std::optional<rejection> exceeds_bounds(const value& before, const value& after) {
  const auto now = excess_of(after);
  if (now.items == 0 || now.items <= excess_of(before).items) return std::nullopt;
  return rejection{rejection_kind::conflict,
                   "Field '" + now.path + "' would have more than " + std::to_string(now.bound) + " items; remove some first.", now.path};
}

const field_spec* field_at(const record_type& row, std::span<const std::size_t> path) noexcept {
  const field_spec* f = nullptr;
  for (const auto at : path) {
    const auto& fields = f == nullptr ? row.fields : f->parts;
    if (at >= fields.size()) return nullptr;
    f = &item_of(fields[at]);
  }
  return f;
}

namespace {

bool any_field_on(const field_list& fields, std::span<const std::size_t> path, bool (*test)(const field_spec&)) {
  return !path.empty() && (test(fields[path.front()]) || any_field_on(item_of(fields[path.front()]).parts, path.subspan(1), test));
}

}  // namespace

bool is_hidden_at(const record_type& row, std::span<const std::size_t> path) {
  return any_field_on(row.fields, path, [](const field_spec& f) { return f.hidden; });
}

bool is_in_list(const record_type& row, std::span<const std::size_t> path) {
  return any_field_on(row.fields, path, [](const field_spec& f) { return f.kind == field_kind::list; });
}

std::string name_at(const record_type& row, std::span<const std::size_t> path) {
  std::string names;
  for (std::size_t depth = 1; depth <= path.size(); ++depth)
    names.append(depth > 1 ? "." : "").append(field_at(row, path.first(depth))->name);
  return names;
}

}  // namespace crema
