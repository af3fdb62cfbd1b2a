#include "app/launch/liveness_policy.hpp"

#include <catch2/catch.hpp>

namespace crema::launch::liveness_policy_test {

using action = liveness_policy::action;
using probe = liveness_policy::probe;

constexpr std::chrono::seconds stop_time_max{30};

void tolerates(liveness_policy& policy, probe result, int times) {
  for (int i = 0; i < times; ++i) REQUIRE(policy.after(result) == action::none);
}

TEST_CASE("liveness policy: given five failures in a row, then a process that answers is stopped, and a silent process is killed") {
  const auto result = GENERATE(probe::not_live, probe::timed_out);
  liveness_policy policy(stop_time_max);
  tolerates(policy, result, 4);
  tolerates(policy, probe::live, 1);
  CHECK_FALSE(policy.is_failing());
  tolerates(policy, result, 4);
  CHECK(policy.after(result) == (result == probe::timed_out ? action::kill : action::terminate));
}

TEST_CASE("liveness policy: a start may take any time, and a process that has closed its listener gets the time of a graceful stop") {
  liveness_policy policy(stop_time_max);
  tolerates(policy, probe::not_listening, 10'000);
  policy.note_listening();
  tolerates(policy, probe::not_listening, 11);  // the first and the last are 30 s apart
  CHECK(policy.is_stopping());
  CHECK(policy.after(probe::not_listening) == action::kill);
}

}  // namespace crema::launch::liveness_policy_test
