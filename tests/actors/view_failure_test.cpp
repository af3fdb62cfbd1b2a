// A view that cannot apply an event says so, and loses nothing. Its context and the other views go on.
#include "actors/supervision/services.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::view_failure_test {

using namespace crema::testing;
using Catch::Contains;
using std::chrono::milliseconds;

TEST_CASE("views: given a view that throws for a while, then it is rejected, and completed without a restart, also a second time") {
  stepped_node n(test_system(), {});
  n.run_until_idle();
  for (std::uint64_t round = 1; round <= 2; ++round) {
    fault always("view:b");
    for (const auto* tag : {"a", "b", "c"}) REQUIRE_FALSE(n.ask("account", {}, deposit{1, tag}).rejected);
    n.advance(milliseconds(100));
    CHECK_THAT(n.node().list({true, 0}, {}).why().detail, Contains("/statements is incomplete"));
    CHECK_THROWS_AS(n.node().get({true, 0}, 1), query_rejected);
    CHECK_THAT(testing::conditions_of(n), Contains("'views/statements' is overdue (critical)"));
    CHECK_THAT(overdue_jobs(n), Contains("views/statements: ") && Contains("view:b"));
    CHECK(n.node().ready());

    always.heal();
    n.advance(milliseconds(7000));
    for (std::uint64_t id = 1; id <= 3 * round; ++id) CHECK(n.view_row<statement>(0, id).value().lines == 1);
    CHECK_FALSE(testing::health_of(n).contains("builds"));
  }
  CHECK(n.shared().board.all().at("desk/projector").restarts == 0);
  check_at_rest(n);
}

}  // namespace crema::view_failure_test
