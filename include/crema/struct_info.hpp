// Counts the members of a struct, so that a field list which leaves one out is refused.
//
// An aggregate accepts one initializer for each base and each member, and no more. The count is the longest list that compiles, less the
// bases. A struct with constructors or private members counts as empty, so it is not checked.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <type_traits>
#include <typeinfo>

namespace crema::detail {

struct struct_info {
  const std::type_info* type = nullptr;
  std::size_t members = 0;  ///< without those of its bases
};

// These conversions are never called.
struct any_element {
  template <class Element>
  operator Element() const {  // NOLINT(google-explicit-constructor)
    std::abort();
  }
};
template <class T>
struct any_base_of {
  template <class Base>
  requires(std::is_base_of_v<Base, T> && !std::is_same_v<Base, T>) operator Base() const {  // NOLINT(google-explicit-constructor)
    std::abort();
  }
};

template <class T, class Initializer, class... Accepted>
consteval std::size_t initializers_max() {
  if constexpr (std::is_aggregate_v<T> && requires { T{Accepted()..., Initializer()}; })
    return initializers_max<T, Initializer, Accepted..., Initializer>();
  else
    return sizeof...(Accepted);
}

template <class T>
inline constexpr struct_info info_of{&typeid(T), initializers_max<T, any_element>() - initializers_max<T, any_base_of<T>>()};

}  // namespace crema::detail
