// The table of ending_of(): what follows a decision that cannot be completed.
#include "kernel/retry_rule.hpp"

#include <catch2/catch.hpp>
#include <string>

namespace crema::kernel::retry_rule_test {

TEST_CASE("retry rule: each failed decision has the ending of the table") {
  using enum rejection_kind;
  struct entry {
    std::string situation;
    failed_decision failure;
    ending expected;
  };
  const entry table[] = {
      {"a request times out", {.why = timed_out, .is_coordinator = true}, ending::reject},
      {"a request times out, and its rule has named events",
       {.why = timed_out, .is_coordinator = true, .has_failure_events = true},
       ending::record_failure},
      {"a participant's ask times out", {.why = timed_out}, ending::reject},
      {"a participant has named events", {.why = timed_out, .has_failure_events = true}, ending::reject},
      {"the asks form a cycle", {.why = conflict, .is_coordinator = true, .waits_for_itself = true}, ending::reject},
      {"the asks form a cycle, after a setback",
       {.why = conflict, .setback = setback::deadlock, .is_coordinator = true, .waits_for_itself = true},
       ending::reject},
      {"a participant is part of a cycle, after a setback",
       {.setback = setback::deadlock, .waits_for_itself = true},
       ending::leave_to_coordinator},
      {"the asks of a message form a cycle",
       {.why = conflict, .is_coordinator = true, .waits_for_itself = true, .is_durable = true},
       ending::reject},
      {"the asks of a message form a cycle, and its rule has named events",
       {.why = conflict, .is_coordinator = true, .waits_for_itself = true, .is_durable = true, .has_failure_events = true},
       ending::record_failure},
      {"a message's participant fails", {.why = failed, .is_coordinator = true, .is_durable = true}, ending::redeliver},
      {"a message's participant fails, and its rule has named events",
       {.why = failed, .is_coordinator = true, .is_durable = true, .has_failure_events = true},
       ending::redeliver},
      {"a message's participant fails after a wait",
       {.why = failed, .is_coordinator = true, .is_durable = true, .has_waited = true},
       ending::redeliver},
      {"a message's participant is slow", {.why = timed_out, .is_coordinator = true, .is_durable = true}, ending::redeliver},
      {"a message's participant is locked",
       {.why = timed_out, .is_coordinator = true, .is_durable = true, .has_waited = true},
       ending::redeliver_uncounted},
      {"a message's participant is overloaded",
       {.why = overloaded, .is_coordinator = true, .is_durable = true},
       ending::redeliver_uncounted},
      {"a message's participant is stopped", {.why = stopped, .is_coordinator = true, .is_durable = true}, ending::redeliver_uncounted},
      {"a message's participant is fenced", {.why = fenced, .is_coordinator = true, .is_durable = true}, ending::redeliver_uncounted},
  };
  for (const auto& [situation, failure, expected] : table) {
    INFO(situation);
    CHECK(ending_of(failure) == expected);
  }
}

TEST_CASE("retry rule: after a setback, only the coordinator runs again, and nothing is recorded or counted") {
  using enum setback;
  const auto what = GENERATE(deadlock, lost_work, restart, late_lock, aborted_predecessor, refuted_overlap);
  failed_decision failure{.why = rejection_kind::failed, .setback = what, .is_durable = GENERATE(false, true), .has_failure_events = true};
  CHECK(ending_of(failure) == ending::leave_to_coordinator);
  failure.is_coordinator = true;
  CHECK(ending_of(failure) == (what == refuted_overlap ? ending::retry_without_overlap : ending::retry));
}

}  // namespace crema::kernel::retry_rule_test
