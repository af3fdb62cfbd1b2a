// The table of rule_on(): when a command runs, waits or aborts.
#include "actors/transactions/locks/lock_rules.hpp"

#include <array>
#include <catch2/catch.hpp>
#include <string>

#include "actors/dispatch/request_counts.hpp"
#include "actors/supervision/services.hpp"
#include "actors/transactions/locks/deadlocks.hpp"
#include "actors/transactions/locks/wait_queue.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/support/price_list.hpp"

namespace crema::actors::lock_rules_test {

constexpr lock_ruling waits_for(lock_reason why) { return {lock_action::wait, why}; }
constexpr lock_ruling aborts_for(lock_reason why) { return {lock_action::abort, why}; }

constexpr lock_ruling runs{}, decision = waits_for(lock_reason::open_decision), waiter = waits_for(lock_reason::earlier_waiter),
                              steps = waits_for(lock_reason::intents), readers = waits_for(lock_reason::readers),
                              collection = waits_for(lock_reason::locked_collection), ended = aborts_for(lock_reason::transaction_ended),
                              late = aborts_for(lock_reason::deadline), overload = aborts_for(lock_reason::overload);
constexpr auto asking = open_decision_is::asking, validating = open_decision_is::validating;

TEST_CASE("lock rules: each situation gives the ruling of the table, for a shared, an overlapping and an exclusive lock") {
  struct row {
    std::string situation;
    lock_request request;
    std::array<lock_ruling, 3> by_mode;
  };
  const row table[] = {
      {"nothing is held", {}, {runs, runs, runs}},
      {"only its own steps are pending", {.has_own_steps = true}, {runs, runs, runs}},
      {"a decision asks", {.open_decision = asking}, {runs, decision, decision}},
      {"a decision validates", {.open_decision = validating}, {decision, decision, decision}},
      {"overlapping steps", {.others_have_overlapping_steps = true}, {runs, runs, steps}},
      {"overlapping steps that change its result",
       {.others_have_overlapping_steps = true, .depends_on_steps = true},
       {steps, steps, steps}},
      {"overlapping steps beside its own", {.others_have_overlapping_steps = true, .has_own_steps = true}, {steps, runs, steps}},
      {"an exclusive step", {.others_have_exclusive_step = true}, {runs, steps, steps}},
      {"an exclusive step that changes its result", {.others_have_exclusive_step = true, .depends_on_steps = true}, {steps, steps, steps}},
      {"it changes a reader's answer", {.changes_read = true}, {readers, readers, readers}},
      {"it changes a locked collection", {.needs_locked_collection = true}, {collection, collection, collection}},
      {"an older command waits", {.is_behind_waiter = true}, {waiter, waiter, waiter}},
      {"an older command waits for a step", {.others_have_exclusive_step = true, .is_behind_waiter = true}, {waiter, waiter, waiter}},
      // The decision may be of its own transaction, and then this wait may close a cycle.
      {"an older command waits for a decision", {.open_decision = asking, .is_behind_waiter = true}, {waiter, decision, decision}},
      {"its transaction has ended", {.transaction_has_ended = true}, {ended, ended, ended}},
      {"its last millisecond", {.time_left_ms = 1}, {runs, runs, runs}},
      {"its deadline has passed", {.transaction_has_ended = true, .time_left_ms = 0}, {late, late, late}},
      {"the wait just fits", {.others_have_exclusive_step = true, .time_left_ms = 100, .expected_wait_ms = 100}, {runs, steps, steps}},
      {"the wait is too long",
       {.others_have_exclusive_step = true, .time_left_ms = 100, .expected_wait_ms = 101},
       {runs, overload, overload}},
      {"a message has no deadline", {.others_have_exclusive_step = true, .expected_wait_ms = 86'400'000}, {runs, steps, steps}},
  };
  for (auto [situation, request, by_mode] : table)
    for (const auto mode : {lock_mode::shared, lock_mode::overlapping, lock_mode::exclusive}) {
      INFO(situation << ", mode " << static_cast<int>(mode));
      request.mode = mode;
      CHECK(rule_on(request) == by_mode.at(static_cast<std::size_t>(mode)));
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
  testing::stepped_node n(price_list::declaration());
  wait_queue queue;
  for (const auto number : GENERATE(std::array{1U, 2U}, std::array{2U, 1U})) {
    const auto message = std::make_shared<delivery>(n.shared().dispatcher, delivery::message{});
    message->acknowledged = true;
    queue.requeue({.command = message, .age = {.number = number}});
  }
  std::vector<std::uint64_t> served;
  const auto run = [&](lock_waiter& w) { return served.emplace_back(w.age.number) != 0; };
  CHECK(queue.serve({[] { return true; }, run, {}}, 0));
  CHECK(served == std::vector<std::uint64_t>{1, 2});
}

TEST_CASE("lock rules: deadlocks and indirect waits lower the number of requests that run at once, and responses raise it again") {
  request_counts requests(512);
  requests.in_flight = 400;
  requests.note_deadlock();
  CHECK(requests.running_max() == 350);
  requests.note_indirect_wait();
  CHECK(requests.running_max() == 347);
  for (int i = 0; i < 100; ++i) requests.note_deadlock();
  CHECK(requests.running_max() == 8);
  for (int i = 0; i < 16; ++i) requests.note_response();
  CHECK(requests.running_max() == 9);
  for (int i = 0; i < 10'000; ++i) requests.note_response();
  CHECK(requests.running_max() == 512);

  request_counts few(2);
  few.note_deadlock();
  CHECK(few.running_max() == 2);
}

}  // namespace crema::actors::lock_rules_test
