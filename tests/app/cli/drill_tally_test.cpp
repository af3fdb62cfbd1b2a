#include <catch2/catch.hpp>

#include "app/drill/tally.hpp"

namespace crema::drill::tally_test {
namespace {

TEST_CASE("drill: given a 503 or a lost response whose outcome is unknown, then it counts as neither rejected nor failed") {
  const nlohmann::json none = nlohmann::json::object(), unknown{{"outcome", "unknown"}}, not_done{{"outcome", "not-done"}};
  const auto column_of = [](const response& r) {
    tally counted;
    counted.add(r, {});
    REQUIRE(counted.requests() == 1);
    return std::string(counted.accepted > 0 ? "accepted" : counted.rejected > 0 ? "rejected" : counted.failed > 0 ? "failed" : "unknown");
  };
  CHECK(column_of({503, true, unknown}) == "unknown");
  CHECK(column_of({0, true, none}) == "unknown");
  CHECK(column_of({503, true, not_done}) == "rejected");
  CHECK(column_of({504, true, not_done}) == "failed");
  CHECK(column_of({0, false, none}) == "failed");
  CHECK(column_of({201, true, none}) == "accepted");
}

}  // namespace
}  // namespace crema::drill::tally_test
