// Finds an evolve() that one source file has and the declaration's file does not see. The default evolve would silently take its place.
//
// Each file that uses a record looks, at its end, for an overload that takes it as the event. The overload is found by the namespaces of
// the record's fields. system_builder::build() compares that with the overload that records() has chosen.
#pragma once

#include <concepts>
#include <cstdlib>

namespace crema::detail {

/// Set before main(). `Fields` is the event's base, named<…>.
template <class State, class Fields>
inline bool has_own_evolve = false;
template <class State, class Fields>
inline const bool own_evolve_is_noted = (has_own_evolve<State, Fields> = true);

// These conversions are never called. The first is instantiated only for the overload that is chosen.
template <class Fields>
struct any_state {
  template <class State>
  operator State&() const {  // NOLINT(google-explicit-constructor)
    (void)&own_evolve_is_noted<State, Fields>;
    std::abort();
  }
};
template <class Fields>
struct event_with {
  template <std::derived_from<Fields> Event>
  operator const Event&() const {  // NOLINT(google-explicit-constructor)
    std::abort();
  }
};
template <class Fields>
struct no_event {};

template <class Fields>
void probe_evolve() {
  constexpr bool takes_anything = requires { evolve(any_state<Fields>(), no_event<Fields>()); };
  if constexpr (!takes_anything && requires { evolve(any_state<Fields>(), event_with<Fields>()); })
    if (false) evolve(any_state<Fields>(), event_with<Fields>());  // NOLINT(readability-simplify-boolean-expr): it only instantiates
}

/// The result of the default evolve.
struct fields_copied {};

}  // namespace crema::detail
