// The application of the rig. Commands, events, states and answers are all text.
//
// A command is a *label*: a letter for its step, and the number of its transaction's attempt, such as "b2". An event is the label of its
// command, and a state lists its events. An answer shows all that its decision depends on: "(+a1 d2 (b e2))" says that a1 was recorded on
// the state "d2", after its ask b had read the state "e2". So a transaction's response and the final states tell its whole story.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include <crema/decider.hpp>
#include "kernel/aggregate_state.hpp"
#include "tests/kernel/rig/scenario.hpp"

namespace crema::kernel::rig {

value to_value(std::string text);
const std::string& text_of(const value& v);

std::string label_of(std::size_t step, std::uint64_t attempt);
const step& step_of(const scenario& s, const std::string& label);

aggregate_state empty_state();
aggregate_state folded(const aggregate_state& before, const std::string& label);

result<outcome> decide(const scenario& s, const std::string& label, const aggregate_state& state, std::span<const value> replies);
/// What a coordinator does if an ask is rejected. Its answer is the response, and it records the rejection if its rule appends.
outcome decide_on_rejection(const scenario& s, const std::string& label, const aggregate_state& state, std::span<const value> replies,
                            const rejection& why);

bool has_step(const result<outcome>& o);
bool are_same_outcomes(const result<outcome>& a, const result<outcome>& b);

}  // namespace crema::kernel::rig
