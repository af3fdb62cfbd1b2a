// Counts the members of a struct at compile time, so that a fields() function that omits a member can be reported.
//
// A C++ aggregate accepts at most one initializer for each base class and each member. The number of members is therefore the length of the
// longest initializer list that compiles, minus the number of base classes. A struct with constructors or private members is not a C++
// aggregate, so its members cannot be counted. Its fields must account for each of its bytes instead.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <type_traits>
#include <typeinfo>

namespace crema::detail {

struct struct_info {
  const std::type_info* type = nullptr;
  std::size_t members = 0;  ///< the number of the struct's own members, without those of its base classes
  std::size_t bytes = 0;    ///< 0 for an empty struct
  std::size_t alignment = 1;
  bool is_aggregate = true;
};

// The conversion operators of these probe types only take part in overload resolution, and are never called.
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
inline constexpr struct_info info_of{&typeid(T), initializers_max<T, any_element>() - initializers_max<T, any_base_of<T>>(),
                                     std::is_empty_v<T> ? 0 : sizeof(T), alignof(T), std::is_aggregate_v<T>};

}  // namespace crema::detail
