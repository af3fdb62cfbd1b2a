// A rule's answer on its way to a client: through the routers of shards and of HTTP, and to a program's own client.
#include <catch2/catch.hpp>

#include <crema/system_client.hpp>
#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
#include "core/declaration/microservices.hpp"
#include "tests/actors/jobs.hpp"

namespace crema::jobs::client_answers_test {

using namespace crema::testing;

TEST_CASE("answers: a client of HTTP or of the library gets the answer of a create without an event, and a retry gets it again") {
  auto system = declare();
  if (GENERATE(false, true)) split_into_microservices(system, {});
  test_node node(std::move(system), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto ann = static_cast<std::int64_t>(node.create(compose<open_account>(holder{"ann@x"}, amount{100})));
  const auto bob = static_cast<std::int64_t>(node.create(compose<open_account>(holder{"bob@x"}, amount{0})));

  const auto body = R"({"moves": 30, "answers": true, "payer": )" + std::to_string(ann) + R"(, "payee": )" + std::to_string(bob) + "}";
  const auto command = compose<run>(label{}, plan{.payer = ann, .payee = bob, .moves = 5, .answers = true});
  for (const bool is_retry : {false, true}) {
    const auto response = node.request({"POST", "/jobs", {{"Content-Type", "application/json"}, {"Idempotency-Key", "k"}}, body});
    CHECK(response.status == 200);
    CHECK(response.body == R"({"email":"ann@x","amount":70})");  // without the hidden margin
    CHECK_FALSE(response.header("Location"));
    CHECK(response.header("Idempotency-Replayed").has_value() == is_retry);

    const auto sent = *node.client().send<job>(command, {.idempotency_key = "other"}).get();
    CHECK(sent.answer.as<statement>()->amount == 65);
    CHECK(sent.version == 0);
    CHECK(sent.is_replayed == is_retry);
    node.crash_and_restart();
  }
  node.verify();
}

TEST_CASE("answers: the simulation passes a system whose coordinators answer, or record nothing") {
  simulation jobs(declare);
  jobs.values("payer", {"0", "1", "2"}).values("payee", {"3", "4"}).values("moves", {"0", "0", "5"}).values("amount", {"100"});
  const auto report = jobs.nodes(GENERATE(1U, 3U)).seeds(6).try_run();
  INFO(to_string(report));
  CHECK(report.passed());
}

}  // namespace crema::jobs::client_answers_test
