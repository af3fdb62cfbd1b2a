// One cause gives one condition, whichever shards and nodes report it and its symptoms.
#include "core/reports/condition.hpp"

#include <catch2/catch.hpp>

#include "core/reports/health_report.hpp"

namespace crema::condition_test {

using enum condition_type;
using strings = std::vector<std::string>;

namespace {

std::vector<condition> at(const std::string& node, std::vector<condition> found) {
  set_reporting_node(found, node);
  for (auto& c : found) c = read_condition(show_condition(c, true));
  return found;
}

std::vector<condition> of_system(std::vector<condition> some, const std::vector<condition>& others) {
  some.insert(some.end(), others.begin(), others.end());
  return without_symptoms(merge_conditions(std::move(some)));
}

strings summaries(const std::vector<condition>& all) {
  strings texts;
  for (const auto& c : all) texts.push_back(c.summary());
  return texts;
}

}  // namespace

TEST_CASE("conditions: a cause has all that waits for it, and the earliest time at which a node saw it") {
  const condition invariant{
      .type = invariant_violated, .subject = "drinks", .causes = {{microservice_down, "drink"}}, .waiting = {.invariants = {"drinks"}}};
  const auto all =
      of_system(at("order", {invariant, {.type = microservice_down, .subject = "drink", .waiting = {1}, .since = timestamp{2000}}}),
                at("payment", {{.type = microservice_down, .subject = "drink", .waiting = {2}, .since = timestamp{1000}}}));
  REQUIRE(summaries(all) == strings{"drink is down"});
  const auto shown = show_condition(all[0]);
  CHECK(shown.at("waiting").dump() == R"({"invariants":["drinks"],"messages":3})");
  CHECK(shown.at("since") == "1970-01-01T00:00:01.000Z");
  CHECK(shown.at("nodes") == strings{"order", "payment"});
}

TEST_CASE("conditions: a symptom stays unless its own cause is there") {
  const condition invariant{invariant_violated, "drinks", {}, {{microservice_down, "drink"}}}, filling{disk_filling, {}, {}, {{disk_full}}};
  CHECK(of_system({invariant}, {{microservice_down, "sale"}}).size() == 2);
  CHECK(summaries(of_system(at("n1", {filling, {disk_full}}), at("n2", {filling}))) ==
        strings{"n1 has no room for more data", "n2 is running out of storage space"});
  CHECK(of_system({invariant, {invariant_violated, "drinks"}}, {{microservice_down, "drink"}}).size() ==
        2);  // another shard has another reason
}

TEST_CASE("conditions: a cause is as severe as its worst symptom") {
  CHECK(of_system({{dead_letters, "drink"}}, {}).at(0).severity == condition_severity::warning);
  CHECK(of_system({{dead_letters, "drink"}}, {{invariant_violated, "drinks", {}, {{dead_letters, "drink"}}}}).at(0).severity ==
        condition_severity::critical);
}

TEST_CASE("conditions: one of a newer version keeps its words and its severity") {
  auto shown = show_condition({microservice_down, "drink", "Why."}, true);
  shown["type"] = "Newer";
  const auto read = read_condition(shown);
  CHECK((read.detail == "drink is down. Why." && read.severity == condition_severity::critical));
}

TEST_CASE("conditions: only one that halts the node makes its probe DOWN") {
  const auto status_with = [](condition_type type) { return overall_status(health_report{.conditions = {{type}}}.components()); };
  CHECK(status_with(journal_blocked) == "DOWN");
  for (const auto type : {microservice_down, no_leader, outbox_full, step_stuck, invariant_violated})
    CHECK(status_with(type) == "DEGRADED");
  CHECK(status_with(untrusted_proxy) == "UP");
}

TEST_CASE("conditions: a component has the status of its background job") {
  health_report report{{{"backup", nlohmann::json::object()}}};
  report.add_job({"backup", {}, std::chrono::milliseconds(-1), "The store is absent."}, {});
  CHECK(report.components()["backup"]["status"] == "DEGRADED");
}

}  // namespace crema::condition_test
