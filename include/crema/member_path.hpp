// Names a field of a record by its C++ member, also inside nested records and lists.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <span>
#include <tuple>
#include <type_traits>
#include <vector>

#include <crema/record.hpp>

namespace crema {

/// The position of a field in its record's field list, followed by its position at each level of nesting. A list adds no position.
using field_path = std::vector<std::size_t>;

namespace detail {

// Returns the position of the row's field that has this byte offset. If there is no such field, returns the number of fields, and
// system_declaration::check() reports the mistake later.
std::size_t position_at(const record_type& row, std::size_t offset);
/// Follows the byte offsets of nested members from the field at `position`. The path ends early at a member that is not a field.
field_path path_at(const record_type& row, std::size_t position, std::span<const std::size_t> offsets);

template <record Row, class T, class Facts>
requires std::derived_from<Row, Facts> std::size_t position_of(T Facts::*member) {
  const auto& type = type_of<Row>();
  const auto& probe = *static_cast<const Row*>(type.defaults.get());
  return position_at(type, offset_in(&probe, &(probe.*member)));
}

/// The type of a member without its std::optional and std::vector wrappers.
template <class T>
struct record_in : std::type_identity<T> {};
template <class T>
struct record_in<std::optional<T>> : record_in<T> {};
template <class T>
struct record_in<std::vector<T>> : record_in<T> {};

template <class Object>
void add_offsets(std::vector<std::size_t>&) {}
template <class Object, class T, class Facts, class... More>
void add_offsets(std::vector<std::size_t>& offsets, T Facts::*member, More... more) {
  static_assert(std::derived_from<Object, Facts>, "each member in inside(…) must belong to the record type of the member before it");
  const Object probe{};
  offsets.push_back(offset_in(&probe, &(probe.*member)));
  add_offsets<typename record_in<T>::type>(offsets, more...);
}

template <class Member, class Innermost>
struct member_path {
  Member outermost;
  std::vector<std::size_t> offsets;
};
template <record Row, class Member, class Innermost>
std::size_t position_of(const member_path<Member, Innermost>& path) {
  return position_of<Row>(path.outermost);
}
template <class Member>
std::span<const std::size_t> offsets_inside(const Member&) {
  return {};
}
template <class Member, class Innermost>
std::span<const std::size_t> offsets_inside(const member_path<Member, Innermost>& path) {
  return path.offsets;
}
template <record Row, class Member>
field_path path_of(const Member& member) {
  return path_at(type_of<Row>(), position_of<Row>(member), offsets_inside(member));
}

/// The type of the single values that a member, or a path of members, leads to.
template <class Member>
struct value_at;
template <class T, class Facts>
struct value_at<T Facts::*> : record_in<T> {};
template <class Member, class Innermost>
struct value_at<member_path<Member, Innermost>> : value_at<Innermost> {};

}  // namespace detail

/// Names a field of a nested record, or of each record in a list. List the members from the outside in:
/// `inside(&order::lines, &line::product_name)`.
template <class T, class Facts, class... Member>
auto inside(T Facts::*outermost, Member... members) {
  detail::member_path<T Facts::*, std::tuple_element_t<sizeof...(Member), std::tuple<T Facts::*, Member...>>> path{outermost, {}};
  detail::add_offsets<typename detail::record_in<T>::type>(path.offsets, members...);
  return path;
}

}  // namespace crema
