// The texts of an enumeration's values. Write them beside the enumeration, in the order of its values, which count from 0:
//
//   enum class order_status { ordered, paid, canceled };
//   constexpr auto texts(order_status) { return one_of("Ordered", "Paid", "Canceled"); }
//
// A value is stored by its text, so values can be added anywhere and reordered. `literal` declares the other changes.
#pragma once

#include <array>
#include <cstddef>
#include <stdexcept>
#include <string_view>

namespace crema {

/// A value that was renamed or replaces others: one_of("Ordered", literal("Paid").stored_as("Payed"),
/// literal("Canceled").replaces("Expired")).
struct literal {
  constexpr explicit literal(std::string_view t) : text(t), stored_name(t) {}

  /// The value was renamed. `first_text` is the text under which it was first stored. A second call does not compile.
  constexpr literal stored_as(std::string_view first_text) const {
    if (stored_name != text) throw std::logic_error("a literal has stored_as twice; keep the one with its first text");
    auto changed = *this;
    changed.stored_name = first_text;
    return changed;
  }
  /// Another value was removed, and reads as this one. A value replaces up to 8 others; more do not compile.
  constexpr literal replaces(std::string_view removed_text) const {
    auto changed = *this;
    changed.replaced.at(changed.replaced_count++) = removed_text;
    return changed;
  }
  /// The value used to be first, and therefore the implicit default. Acts as field_spec::formerly_defaulted_to on members with that
  /// default.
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

/// The texts, by value.
template <std::size_t Size>
struct literal_list : std::array<std::string_view, Size> {
  std::array<literal, Size> declared;
};

/// Each argument is a text or a `literal`.
template <class... Text>
constexpr literal_list<sizeof...(Text)> one_of(Text... text) {
  return {{literal(text).text...}, {literal(text)...}};
}
template <class Enum>
inline constexpr auto literals_of = texts(Enum{});

template <class Enum>
constexpr std::string_view literal_of(Enum e) noexcept {
  return literals_of<Enum>[static_cast<std::size_t>(e)];
}

}  // namespace crema
