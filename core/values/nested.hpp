// Functions that visit the fields of a record at any depth: either the fields' descriptions, or the values in one object. The declaration
// bounds the depth of the recursion. Pure and thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema {

/// The position of a value within its record. It points to the positions of the enclosing values, which are on the stack, so it is valid
/// only during the call that receives it.
struct field_place {
  const field_spec& field;
  const field_place* outer = nullptr;
  std::size_t index = 0;  ///< the value's index within `outer`

  /// The position as text, such as "lines[2].qty".
  std::string path() const;
};

/// The field that has this name or alias, or nullptr.
const field_spec* find_field(const field_list& fields, std::string_view name) noexcept;

/// For a list, the description of its innermost items. For any other field, the field itself.
inline const field_spec& item_of(const field_spec& f) noexcept { return f.kind == field_kind::list ? item_of(f.parts.front()) : f; }

/// Calls visit(const field_spec&) for each field's description, and then for its nested fields.
template <class Visit>
void for_each_field(const field_list& fields, const Visit& visit) {
  for (const auto& f : fields) {
    visit(f);
    for_each_field(f.parts, visit);
  }
}

/// Calls visit(const field_place&, const scalar&) for the value, and then for every value that it contains.
template <class Visit>
void for_each_value(const field_place& at, const scalar& s, const Visit& visit) {
  visit(at, s);
  if (const auto* const parts = std::get_if<nested>(&s))
    for (std::size_t i = 0; i < parts->size(); ++i)
      for_each_value({parts->field_at(i), &at, i}, parts->field_at(i).get(parts->holder_at(i)), visit);
}
template <class Visit>
void for_each_value(const value& v, const Visit& visit) {
  for (const auto& f : v.type().fields) for_each_value({f}, f.get(v.data()), visit);
}

/// Whether test(const scalar&) holds for any of the single values that the positions `inner` lead to, from the field `f` of `holder`
/// through nested records and lists. An empty list, a null list and a null record have no values.
template <class Test>
bool any_value_at(const field_spec& f, const void* holder, std::span<const std::size_t> inner, const Test& test) {
  const auto s = f.get(holder);
  if (!f.has_parts()) return test(s);
  const auto* const parts = std::get_if<nested>(&s);
  if (parts == nullptr) return false;
  if (f.kind == field_kind::record) return any_value_at(f.parts[inner.front()], parts->object, inner.subspan(1), test);
  for (std::size_t i = 0; i < parts->size(); ++i)
    if (any_value_at(parts->field_at(i), parts->holder_at(i), inner, test)) return true;
  return false;
}
/// The description of the single values at this path. Returns null if the path names a member that is not a field.
const field_spec* field_at(const record_type& row, std::span<const std::size_t> path) noexcept;
/// The names of the fields on a valid path, such as "lines.productId".
std::string name_at(const record_type& row, std::span<const std::size_t> path);

/// Whether a field on a valid path is hidden, or is a list.
bool is_hidden_at(const record_type& row, std::span<const std::size_t> path);
bool is_in_list(const record_type& row, std::span<const std::size_t> path);

/// A replacement value: text, or null.
struct replacement {
  std::optional<std::string> text;
};
/// Calls `choose` for each value in `v`, and replaces `v` with a copy that has the returned replacements. The parts of a replaced value are
/// not visited. Returns whether any value was replaced.
bool replace_values(value& v, const std::function<std::optional<replacement>(const field_place&, const scalar&)>& choose);

/// Checks the length limits of the lists in a state, by comparing the state `before` and `after` a change. Returns a conflict that names
/// the list if the change has increased the number of items beyond the limits. So a list that is already too long, because it was stored
/// under a higher limit, can still shrink. Both values must have the same type.
std::optional<rejection> exceeds_bounds(const value& before, const value& after);

}  // namespace crema
