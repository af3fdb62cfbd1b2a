#include "app/launch/recent_failures.hpp"

#include <catch2/catch.hpp>

namespace crema::launch::recent_failures_test {

using namespace std::chrono_literals;

TEST_CASE("recent failures: three failures of one node within five minutes are a crash loop, also for a node that reads them") {
  const recent_failures::time first(1h);
  recent_failures failures;
  failures.add("drink", "was killed by SIGSEGV", first);
  failures.add("drink", "was killed by SIGSEGV", first + 1min);
  failures.add("sale", "was killed by SIGSEGV", first + 1min);
  CHECK(failures.conditions(first + 1min).empty());
  failures.add("drink", "has failed with exit code 1", first + 2min);

  const auto found = recent_failures::decode(failures.encode()).conditions(first + 5min - 1ms);
  REQUIRE(found.size() == 1);
  CHECK(found[0].summary() == "The process of drink fails repeatedly");
  CHECK(found[0].detail == "3 restarts in the last five minutes. Its last process has failed with exit code 1.");
  CHECK(failures.conditions(first + 5min).empty());
  failures.forget("drink");
  CHECK_FALSE(failures.is_looping("drink", first + 2min));
}

}  // namespace crema::launch::recent_failures_test
