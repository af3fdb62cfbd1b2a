#include "app/outbound/outcome.hpp"

#include <catch2/catch.hpp>
#include <tuple>

namespace crema::outbound::outcome_test {

using enum outcome;
using namespace std::chrono_literals;

TEST_CASE("outcome: a status means what the protocol's specification says") {
  const std::tuple<unsigned, outcome, outcome, outcome> known[] = {
      {0, temporary, temporary, temporary}, {204, success, success, success},       {301, final, temporary, final},
      {400, final, final, final},           {408, temporary, temporary, final},     {429, temporary, temporary, temporary},
      {500, temporary, temporary, final},   {503, temporary, temporary, temporary},
  };
  for (const auto& [status, of_http, of_webhook, of_otlp] : known) {
    CAPTURE(status);
    CHECK(outcome_of({status}) == of_http);
    CHECK(outcome_of({status}, protocol::webhook) == of_webhook);
    CHECK(outcome_of({status}, protocol::otlp) == of_otlp);
  }
  CHECK(outcome_of({200, "the body is cut off"}) == temporary);
  CHECK(outcome_of({200, "the body is cut off"}, protocol::webhook) == success);
  CHECK(outcome_of({250, "no reply to the message"}, protocol::smtp) == temporary);
  CHECK(outcome_of({535}, protocol::smtp) == temporary);
  CHECK(outcome_of({550}, protocol::smtp) == final);
}

TEST_CASE("outcome: a retry honors Retry-After within its limits") {
  const retry_limits limits{3, 100ms, 2s};
  CHECK(limits.pause_after({503}, 1, 7).value() <= 200ms);
  CHECK(limits.pause_after({.status = 503, .retry_after = 1s}, 1, 7) == 1s);
  CHECK(limits.pause_after({.status = 503, .retry_after = 1h}, 2, 7) == 2s);
  CHECK_FALSE(limits.pause_after({503}, 3, 7));
}

}  // namespace crema::outbound::outcome_test
