// The commands of authentic webhooks are stored before the response, and never dropped.
#include <nlohmann/json.hpp>

#include "tests/actors/backlogs.hpp"
#include "tests/actors/carrier.hpp"

namespace crema::external_facts_test {

using namespace crema::testing::carrier;

namespace {

auto send_fact(shipping_node& n, std::uint64_t parcel, std::string text) {
  command_request r;
  r.id = parcel;
  r.command = value::of(compose<note_result>(results{std::move(text)}));
  r.is_external_fact = true;
  return n.send(std::move(r));
}

}  // namespace

TEST_CASE("facts: an acknowledged fact survives a crash at any step, and takes effect once") {
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(steps);
    shipping_node n;
    n.book("a");
    const auto sent = send_fact(n, 1, "delivered");
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    const bool was_answered = sent->ok();
    CHECK((was_answered || left > 0));
    n.crash();
    n.run_until_idle();
    CHECK(sent->answers == 1);
    CHECK(n.results_of(1) == (was_answered ? "booked a, delivered, " : "booked a, "));
  }
}

TEST_CASE("facts: facts are accepted while their context is stopped, until the outbox is full") {
  auto settings = shipping_settings();
  settings.outbox_max = 1;
  shipping_node n(settings);
  n.book("a");
  n.switch_context("parcel", false);
  const auto first = send_fact(n, 1, "delivered"), second = send_fact(n, 1, "returned");
  n.run_until_idle();
  CHECK(first->ok());
  CHECK(second->answer->rejected->kind == rejection_kind::overloaded);
  n.switch_context("parcel", true);
  n.run_until_idle();
  CHECK(n.results_of(1) == "booked a, delivered, ");
}

TEST_CASE("facts: a fact that the decider rejects becomes a dead letter") {
  shipping_node n;
  n.book("a");
  const auto sent = send_fact(n, 1, "unwanted");
  n.run_until_idle();
  CHECK(sent->ok());
  CHECK(n.node().show(operations::list_dead_letters{}).at(0)["error"] == "Nobody wants this parcel.");
}

TEST_CASE("facts: one for an id that does not exist is a dead letter, and allocates no id") {
  const auto parcel_id = GENERATE(std::uint64_t{0}, std::uint64_t{1000}, UINT64_MAX);
  shipping_node n;
  n.book("a");
  const auto sent = send_fact(n, parcel_id, "delivered");
  n.run_until_idle();
  CHECK(sent->ok());
  CHECK(resolve_only_letter(n, backlog_action::retry)->ends_with("its receiver does not exist."));
  CHECK_FALSE(resolve_only_letter(n, backlog_action::drop));
  n.crash();
  n.run_until_idle();
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  CHECK(n.book("b").resource.id == 2);
}

TEST_CASE("facts: a dead-lettered fact can be replayed once the aggregate exists") {
  shipping_node n;
  send_fact(n, 1, "delivered");
  n.book("a");
  CHECK_FALSE(resolve_only_letter(n, backlog_action::retry));
  CHECK(n.results_of(1) == "booked a, delivered, ");
}

}  // namespace crema::external_facts_test
