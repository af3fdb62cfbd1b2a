// The table of rule_on(): when a command runs, waits or aborts.
#include "kernel/lock_rules.hpp"

#include <array>
#include <catch2/catch.hpp>
#include <string>

#include "kernel/deadlocks.hpp"
#include "kernel/wait_queue.hpp"

namespace crema::kernel::lock_rules_test {

constexpr lock_ruling waits_for(lock_reason why) { return {lock_action::wait, why}; }
constexpr lock_ruling aborts_for(lock_reason why) { return {lock_action::abort, why}; }

constexpr lock_ruling runs{}, decision = waits_for(lock_reason::open_decision), waiter = waits_for(lock_reason::earlier_waiter),
                              chain = waits_for(lock_reason::prepared_steps), steps = waits_for(lock_reason::intents),
                              readers = waits_for(lock_reason::readers), range = waits_for(lock_reason::locked_range),
                              row = waits_for(lock_reason::reference_row), predecessors = waits_for(lock_reason::predecessors),
                              ended = aborts_for(lock_reason::transaction_ended), late = aborts_for(lock_reason::deadline),
                              overload = aborts_for(lock_reason::overload);
constexpr auto asking = open_decision_is::asking, validating = open_decision_is::validating;

constexpr std::array modes{lock_mode::shared, lock_mode::overlapping, lock_mode::overtaking, lock_mode::preparing, lock_mode::exclusive};
using rulings = std::array<lock_ruling, modes.size()>;
constexpr rulings always(lock_ruling r) { return {r, r, r, r, r}; }

TEST_CASE("lock rules: each situation gives the ruling of the table, for each mode") {
  struct entry {
    std::string situation;
    lock_request request;
    rulings by_mode;  // shared, overlapping, overtaking, preparing, exclusive
  };
  const entry table[] = {
      {"nothing is held", {}, always(runs)},
      {"only its own steps are pending", {.has_own_steps = true}, always(runs)},
      {"a decision asks", {.open_decision = asking}, {runs, decision, decision, decision, decision}},
      {"a decision validates", {.open_decision = validating}, always(decision)},
      {"tentative steps", {.others_have_overlapping_steps = true}, {runs, runs, runs, runs, steps}},
      {"tentative steps that change its result",
       {.others_have_overlapping_steps = true, .depends_on_steps = true},
       {steps, steps, steps, runs, steps}},
      {"tentative steps beside its own", {.others_have_overlapping_steps = true, .has_own_steps = true}, {steps, runs, runs, runs, steps}},
      {"a chain that it may not join",
       {.others_have_overlapping_steps = true, .others_have_prepared_steps = true},
       {runs, runs, chain, chain, steps}},
      {"a chain that it may join",
       {.others_have_overlapping_steps = true, .others_have_prepared_steps = true, .may_join_chain = true},
       {runs, runs, chain, runs, steps}},
      {"a chain that changes its result",
       {.others_have_overlapping_steps = true, .others_have_prepared_steps = true, .depends_on_steps = true},
       {steps, steps, chain, chain, steps}},
      // Beside an exclusive step, only a decision without a step of its own can be prepared.
      {"an exclusive step", {.others_have_exclusive_step = true}, {runs, steps, steps, runs, steps}},
      {"an exclusive step that changes its result",
       {.others_have_exclusive_step = true, .depends_on_steps = true},
       {steps, steps, steps, runs, steps}},
      {"it changes a reader's answer", {.changes_read = true}, always(readers)},
      {"it changes a locked range", {.needs_locked_range = true}, always(range)},
      {"it needs a row of reference data", {.needs_reference_row = true}, always(row)},
      {"a predecessor is open", {.has_open_predecessors = true}, always(predecessors)},
      {"a predecessor is open, and it changes a reader's answer", {.changes_read = true, .has_open_predecessors = true}, always(readers)},
      {"an older command waits", {.is_behind_waiter = true}, always(waiter)},
      {"an older command waits for a step", {.others_have_exclusive_step = true, .is_behind_waiter = true}, always(waiter)},
      {"an older command waits for a chain",
       {.others_have_overlapping_steps = true, .others_have_prepared_steps = true, .is_behind_waiter = true},
       always(waiter)},
      // The decision may be of its own transaction, and then this wait may close a cycle.
      {"an older command waits for a decision",
       {.open_decision = asking, .is_behind_waiter = true},
       {waiter, decision, decision, decision, decision}},
      {"its transaction has ended", {.transaction_has_ended = true}, always(ended)},
      {"its last millisecond", {.time_left_ms = 1}, always(runs)},
      {"its deadline has passed", {.transaction_has_ended = true, .time_left_ms = 0}, always(late)},
      {"the wait just fits",
       {.others_have_exclusive_step = true, .time_left_ms = 100, .expected_wait_ms = 100},
       {runs, steps, steps, runs, steps}},
      {"the wait is too long",
       {.others_have_exclusive_step = true, .time_left_ms = 100, .expected_wait_ms = 101},
       {runs, overload, overload, runs, overload}},
      {"a message has no deadline",
       {.others_have_exclusive_step = true, .expected_wait_ms = 86'400'000},
       {runs, steps, steps, runs, steps}},
  };
  for (auto [situation, request, by_mode] : table)
    for (std::size_t i = 0; i < modes.size(); ++i) {
      INFO(situation << ", column " << i);
      request.mode = modes.at(i);
      CHECK(rule_on(request) == by_mode.at(i));
    }
}

TEST_CASE("lock rules: the waits of one transaction's decisions have a cycle only if a path returns") {
  const decision_id coordinator{1}, a{2}, b{3}, c{4};
  decision_waits waits{{coordinator, a}, {coordinator, b}, {a, c}, {b, c}, {a, b}};
  CHECK(find_cycle(waits).empty());
  waits.insert({c, b});
  CHECK(find_cycle(waits) == std::vector{b, c});
  CHECK(find_cycle({{a, a}}) == std::vector{a});
}

TEST_CASE("lock rules: durable messages keep their order, in whichever order they return to the wait queue") {
  wait_queue queue;
  for (const auto number : GENERATE(std::array{1U, 2U}, std::array{2U, 1U})) queue.requeue({.is_durable = true, .age = {.number = number}});
  const bool first_runs_again = GENERATE(false, true);
  std::vector<std::uint64_t> served;
  const auto run = [&](lock_waiter& w) {
    if (first_runs_again && served.empty()) queue.requeue({.is_durable = true, .age = w.age});
    served.push_back(w.age.number);
    return true;
  };
  CHECK(queue.serve({[] { return true; }, run, {}}, 0));
  CHECK(served == (first_runs_again ? std::vector<std::uint64_t>{1, 1, 2} : std::vector<std::uint64_t>{1, 2}));
}

}  // namespace crema::kernel::lock_rules_test
