// Detects an evolve() overload that exists in some source file, but is not visible in the file that declares the system. Without this
// check, the default evolve() would silently be used instead of the overload.
//
// At the end of each source file that uses a record, a template is instantiated that looks for an overload which takes this record as its
// event. Argument-dependent lookup finds the overload in the namespaces of the record's fields. system_builder::build() reports a mistake
// if such an overload was found, but context_builder::records() has chosen the default.
#pragma once

#include <concepts>
#include <cstdlib>

namespace crema::detail {

/// Becomes true before main() if some source file has an evolve() overload for this state and event. `Fields` is the event's base class,
/// named<…>.
template <class State, class Fields>
inline bool has_own_evolve = false;
template <class State, class Fields>
inline const bool own_evolve_is_noted = (has_own_evolve<State, Fields> = true);

// The conversion operators of these probe types are never called. If the compiler finds an evolve() overload for the event, it instantiates
// the operator of any_state for the state type of that overload. This instantiation alone sets has_own_evolve.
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

/// The return type of the default evolve(), which distinguishes it from the overloads of a system's author.
struct fields_copied {};

}  // namespace crema::detail
