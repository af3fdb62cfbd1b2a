// Gives the values of an enumeration their texts (literals), which appear in JSON. Define texts() beside the enumeration, and list the
// texts in the order of the values. The values must be 0, 1, 2 and so on:
//
//   enum class order_status { ordered, paid, canceled };
//   constexpr auto texts(order_status) { return one_of("Ordered", "Paid", "Canceled"); }
//
// A value is stored by its text, so you can add values anywhere, and reorder them. To rename or remove a value, use `literal`.
#pragma once

#include <array>
#include <cstddef>
#include <stdexcept>
#include <string_view>

namespace crema {

/// The text of a value, with the history that is needed to read old data. Use it for a value that was renamed, or that replaces removed
/// values:
///
///   one_of("Ordered", literal("Paid").stored_as("Payed"), literal("Canceled").replaces("Expired"))
struct literal {
  constexpr explicit literal(std::string_view t) : text(t), stored_name(t) {}

  /// Declares that the value was renamed. `first_text` is the text under which it was first stored. Calling this twice does not compile.
  constexpr literal stored_as(std::string_view first_text) const {
    if (stored_name != text)
      throw std::logic_error("stored_as() was called twice on a literal; keep the call with the text that was stored first");
    auto changed = *this;
    changed.stored_name = first_text;
    return changed;
  }
  /// Declares that the value with `removed_text` was removed, and that stored data with that value is read as this value. One value can
  /// replace up to 8 removed values; a ninth call does not compile.
  constexpr literal replaces(std::string_view removed_text) const {
    auto changed = *this;
    changed.replaced.at(changed.replaced_count++) = removed_text;
    return changed;
  }
  /// Declares that this value used to be the enumeration's first value. Call it when you put another value first.
  ///
  /// A struct member without an explicit default gets the first value of its enumeration, so a new first value changes the member's
  /// default. With was_default(), stored data keeps the old default, as if field_spec::formerly_defaulted_to were called on every member
  /// that defaults to the first value.
  constexpr literal was_default() const {
    auto changed = *this;
    changed.is_former_default = true;
    return changed;
  }

  std::string_view text, stored_name;
  std::array<std::string_view, 8> replaced{};
  std::size_t replaced_count = 0;
  bool is_former_default = false;
};

/// The texts of an enumeration, indexed by value. one_of() returns this list.
template <std::size_t Size>
struct literal_list : std::array<std::string_view, Size> {
  std::array<literal, Size> declared;
};

/// Lists the texts of an enumeration's values. Each argument is a string or a `literal`.
template <class... Text>
constexpr literal_list<sizeof...(Text)> one_of(Text... text) {
  return {{literal(text).text...}, {literal(text)...}};
}
template <class Enum>
inline constexpr auto literals_of = texts(Enum{});

/// Returns the text of an enumeration's value, such as "Paid".
template <class Enum>
constexpr std::string_view literal_of(Enum e) noexcept {
  return literals_of<Enum>[static_cast<std::size_t>(e)];
}

}  // namespace crema
