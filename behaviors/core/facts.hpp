// Records put together from fields, so that each field is written once, and whatever carries it names it:
//
//   struct qty {                                                     // a field: its member, its name outside and its limits
//     std::int64_t qty = 0;
//     static field_list fields() { return {field<&qty::qty>("qty").must().at_least(1)}; }
//   };
//   struct place_order : command<"place_order", product_name, qty> {};
//   struct ordered : event<"Ordered", product_name, qty, create_time> {};
//
//   compose<ordered>(c, create_time{g.now})                          // product_name and qty of the command c
//
// Names and the order of the fields are on disk: FROZEN, append only.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <utility>

#include "behaviors/core/value.hpp"

namespace crema {

namespace detail {

struct placed_part {
  field_list (*fields)();
  std::size_t offset;
};
field_list fields_of(std::initializer_list<placed_part> parts);

template <class Part, class From, class... More>
const Part& last_with(const From& from, const More&... more) {
  if constexpr ((std::derived_from<More, Part> || ...)) {
    return last_with<Part>(more...);
  } else {
    static_assert(std::derived_from<From, Part>, "a field of the record is in nothing that it is composed of");
    return from;
  }
}

template <class Part, class... From>
Part part_of(const From&... from) {
  if constexpr (requires { typename Part::parts; })
    return Part::parts::of(from...);
  else
    return last_with<Part>(from...);
}

/// Whether From has a field of Part.
template <class Part, class From>
constexpr bool has_part() {
  if constexpr (requires { typename Part::parts; })
    return Part::parts::template any_in<From>;
  else
    return std::derived_from<From, Part>;
}

}  // namespace detail

/// Several fields as one: what an aggregate's state and its events share. A part is a field, or facts in their turn.
template <class... Part>
struct facts : Part... {
  using parts = facts;

  template <class... From>
  static facts of([[maybe_unused]] const From&... from) {
    return {detail::part_of<Part>(from...)...};
  }
  template <class From>
  static constexpr bool any_in = (detail::has_part<Part, From>() || ...);

  static field_list fields() {
    [[maybe_unused]] const facts whole{};
    return detail::fields_of({{&Part::fields, detail::offset_in(&whole, static_cast<const Part*>(&whole))}...});
  }
};

/// The same field, kept but never answered.
template <class Field>
struct hidden : Field {
  using parts = hidden;

  template <class... From>
  static hidden of(const From&... from) {
    return {detail::part_of<Field>(from...)};
  }
  template <class From>
  static constexpr bool any_in = detail::has_part<Field, From>();

  static field_list fields() {
    auto all = Field::fields();
    for (auto& f : all) f.hidden = true;
    return all;
  }
};

/// A text as an argument of a template.
template <std::size_t Size>
struct fixed_string {
  char text[Size]{};
  constexpr fixed_string(const char (&literal)[Size]) { std::copy_n(literal, Size, text); }  // NOLINT(google-explicit-constructor)
};

template <fixed_string Name, class... Part>
struct named : facts<Part...> {
  static constexpr std::string_view type_name{Name.text, sizeof Name.text - 1};
};

// What a record is to its system; to C++ they are all the same.
template <fixed_string Name, class... Part>
using event = named<Name, Part...>;
template <fixed_string Name, class... Part>
using state = named<Name, Part...>;
template <fixed_string Name, class... Part>
using command = named<Name, Part...>;
template <fixed_string Name, class... Part>
using row = named<Name, Part...>;

/// A record made of others: each field comes from the last of them that has it. One that nobody has does not compile.
template <record Record, class... From>
Record compose(const From&... from) {
  return {Record::parts::of(from...)};
}

/// How far an aggregate has come.
template <class Enum>
struct status {
  Enum status{};
  static field_list fields() { return {field<&status::status>("status")}; }
};
template <class Enum>
status(Enum) -> status<Enum>;

}  // namespace crema
