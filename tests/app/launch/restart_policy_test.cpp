#include "app/launch/restart_policy.hpp"

#include <catch2/catch.hpp>

namespace crema::launch::restart_policy_test {

using namespace std::chrono_literals;

constexpr process_end crash{.signal = SIGSEGV}, failure{.exit_code = 1}, stop{}, terminated{.signal = SIGTERM};

TEST_CASE("restart policy: given failures in a row, then the delay doubles up to its limit") {
  const auto end = GENERATE(values({crash, failure, process_end{.signal = SIGKILL}}));
  restart_policy policy;
  for (const auto expected : {1s, 2s, 4s, 8s, 16s, 30s}) CHECK(policy.delay_after(end, 59s) == expected);
  for (int i = 0; i < 100; ++i) CHECK(policy.delay_after(end, 0s) == 30s);
  CHECK(policy.delay_after(end, 60s) == 1s);
}

TEST_CASE("restart policy: given a clean stop, then the restart is immediate, and the backoff begins anew") {
  restart_policy policy;
  policy.delay_after(crash, 1s);
  CHECK(policy.delay_after(GENERATE(values({stop, terminated})), 1s) == 0s);
  CHECK(policy.delay_after(crash, 1s) == 1s);
}

TEST_CASE("restart policy: given a process that exits as soon as it starts, then it gets the backoff") {
  restart_policy policy;
  CHECK(policy.delay_after(stop, 50ms) == 1s);
  CHECK(policy.delay_after(stop, 50ms) == 2s);
}

}  // namespace crema::launch::restart_policy_test
