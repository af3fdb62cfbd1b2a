// Walks through the fields of a record at any depth: through their descriptions, or through the values of one object. Pure and thread-safe.
// The declaration bounds the depth.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema {

/// Where a value is in its record. It refers to the places around it, so it is valid only during the call that gets it.
struct field_place {
  const field_spec& field;
  const field_place* outer = nullptr;
  std::size_t index = 0;  ///< in `outer`

  /// "lines[2].qty"
  std::string path() const;
};

/// The field that has this name or alias, or nullptr.
const field_spec* find_field(const field_list& fields, std::string_view name) noexcept;

/// The item of a list, at any depth; any other field is itself.
inline const field_spec& item_of(const field_spec& f) noexcept { return f.kind == field_kind::list ? item_of(f.parts.front()) : f; }

/// Calls visit(const field_spec&) for each description, outer ones first.
template <class Visit>
void for_each_field(const field_list& fields, const Visit& visit) {
  for (const auto& f : fields) {
    visit(f);
    for_each_field(f.parts, visit);
  }
}

/// Calls visit(const field_place&, const scalar&) for the value, and then for all that it contains.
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

/// A replacement value: text, or null.
struct replacement {
  std::optional<std::string> text;
};
/// Makes `v` a copy with the replacements that `choose` returns. The parts of a replaced value are not visited. Returns whether any value
/// was replaced.
bool replace_values(value& v, const std::function<std::optional<replacement>(const field_place&, const scalar&)>& choose);

/// A conflict that names the list, if `after` has more items beyond the bounds of its lists than `before`. So data that were stored
/// under a higher bound can still shrink. Both are of one type.
std::optional<rejection> exceeds_bounds(const value& before, const value& after);

}  // namespace crema
