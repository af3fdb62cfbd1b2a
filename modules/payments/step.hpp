// Builds a decision that records several events. Each event is applied to a copy of the state at once, so later parts of the decision see
// its effect.
#pragma once

#include <utility>

#include "modules/payments/calls.hpp"

#include <crema/decider.hpp>

namespace crema::payments {

template <class State>
struct step {
  step(const State& before, const given& decision_inputs) : s(before), g(decision_inputs) {}

  template <class Event, class... From>
  void record(const From&... from) {
    auto e = compose<Event>(s, from...);
    evolve(s, e);
    decided.events.push_back(value::of(std::move(e)));
  }
  /// Adds a call to the provider that is stored in the aggregate's state, even if the settings now name another provider.
  template <class Call, class... From>
  void call(statement_source answered_as, const From&... from) {
    decided.calls.push_back({value::of(compose<Call>(s, source{answered_as}, from...)), s.provider});
  }

  State s;
  const given& g;
  outcome decided{};
};

}  // namespace crema::payments
