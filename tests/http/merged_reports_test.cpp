// The reports of several shards, merged as the rows of their paths say.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "http/handlers/handlers.hpp"
#include "http/handlers/shard_faults.hpp"

namespace crema::http::merged_reports_test {

namespace {

using nlohmann::json;

// Two microservices. With five shards, `order` has 1 and 2, and `drink` has 3 and 4.
const system_declaration& two_microservices() {
  static const auto system = [] {
    system_declaration s;
    for (const auto* const name : {"order", "drink"}) {
      auto& c = s.contexts.emplace_back();
      c.name = name;
      c.index = static_cast<std::uint16_t>(s.microservices.size());
      c.microservice = {c.index, 2};
      s.microservices.push_back({c.index});
    }
    return s;
  }();
  return system;
}

json merged(const char* path, std::vector<json> parts, shard_mask missing = {}, std::vector<std::string> leaders = {}) {
  const auto rows = fixed_paths({});
  return std::ranges::find(rows, std::string_view(path), &fixed_path::path)
      ->response.merge({two_microservices(), std::move(parts), missing, std::move(leaders)});
}

const auto tree_without_drink = R"({"name": "root", "children": [{"name": "drink", "state": "running", "running": true}]})"_json;
const auto tree_with_drink = R"({"name": "root", "children": [{"name": "drink", "state": "running", "running": true, "children": [
    {"name": "bulkhead", "restarts": 1, "slots": {"inFlight": 2, "maxConcurrent": 10, "queued": 0}}]}]})"_json;

}  // namespace

TEST_CASE("merged reports: each report of the leaders has a merger") {
  for (const auto& path : fixed_paths({})) {
    INFO(path.path);
    if (has(path.traits, path_trait::by_leader) && !has(path.traits, path_trait::is_fault) && path.allow.starts_with("GET"))
      CHECK((path.response.merge != nullptr));
  }
}

TEST_CASE("merged reports: counts are added, the worst state and the oldest age win, and an unknown field is skipped") {
  const auto calm = R"({"calls": [{"state": "queued"}], "more": 1, "newer": 1,
    "services": [{"name": "stripe", "state": "running", "circuit": "OPEN", "waiting": 1, "oldestAgeMs": 500}]})"_json;
  const auto paused = R"({"calls": [{"state": "failing"}], "more": 2,
    "services": [{"name": "stripe", "state": "paused", "circuit": "HALF_OPEN", "waiting": 2, "oldestAgeMs": 900, "rejection": "no"}]})"_json;
  const auto both = merged("/actuator/calls", {calm, json(), paused});
  CHECK((both["calls"].size() == 2 && both["calls"][0]["state"] == "failing" && both["more"] == 3 && !both.contains("newer")));
  CHECK(both["services"] ==
        R"([{"name": "stripe", "state": "paused", "circuit": "OPEN", "waiting": 3, "oldestAgeMs": 900, "rejection": "no"}])"_json);
  CHECK(merged("/actuator/calls", {paused, calm, json()}) == both);
}

TEST_CASE("merged reports: given a microservice that does not answer, then its context is unavailable, whatever the others say") {
  const shard_mask drink_is_missing(0b100);
  CHECK(merged("/actuator/supervisors", {tree_without_drink, tree_without_drink, json()}, drink_is_missing).at("children") ==
        R"([{"name": "drink", "state": "unavailable", "lifetime": "", "restarts": 0}])"_json);

  const auto contexts = R"([{"name": "order", "state": "running"}, {"name": "drink", "state": "running", "outbox": 3}])"_json;
  const auto all = merged("/actuator/contexts", {contexts, contexts, json()}, drink_is_missing);
  CHECK((all[0]["state"] == "running" && all[1]["state"] == "unavailable" && all[1]["outbox"] == 6));

  const auto circuits = R"({"circuitBreakers": {"drink": {"state": "CLOSED", "limits": {"openMs": 5000}}}})"_json;
  const auto drink = merged("/actuator/circuitbreakers", {circuits, circuits, json()}, drink_is_missing)["circuitBreakers"]["drink"];
  CHECK((drink["state"] == "OPEN" && drink["limits"]["openMs"] == 5000));
  CHECK(drink["unreachable"] == "The microservice 'drink' is unavailable.");
}

TEST_CASE("merged reports: the slots of a bulkhead count once for each node of its microservice") {
  const auto slots_with = [](const char* leader) {
    const auto all =
        merged("/actuator/supervisors", {tree_without_drink, tree_without_drink, tree_without_drink, tree_with_drink, tree_with_drink}, {},
               {"order", "order", "order", "drink", leader});
    return all["children"][0]["children"][0]["slots"];
  };
  CHECK(slots_with("drink") == R"({"inFlight": 4, "maxConcurrent": 10, "queued": 0})"_json);
  CHECK(slots_with("drink-2")["maxConcurrent"] == 20);
}

TEST_CASE("merged reports: a fault of several shards is listed once, and a fault of one shard names it") {
  const auto first = R"([{"id": 100000, "fired": 1, "state": "over"}, {"id": 1, "fired": 0, "state": "on"}])"_json;
  const auto second = R"([{"id": 1, "fired": 5, "state": "on"}, {"id": 100000, "fired": 2, "state": "on"}])"_json;
  auto all = reports::write(merge_faults({two_microservices(), {json(), first, second}}));
  for (auto& fault : all) CHECK(fault.erase("target") + fault.erase("kind") == 2);
  CHECK(all == R"([{"id": 100000, "fired": 3, "state": "on"},
    {"id": 1, "shard": 1, "fired": 0, "state": "on"}, {"id": 1, "shard": 2, "fired": 5, "state": "on"}])"_json);
}

TEST_CASE("merged reports: a fault is for the shards of its target") {
  const auto shards = [](const char* target) { return shards_of_fault_target(two_microservices(), target, 5).to_ullong(); };
  CHECK(shards("order") == 0b00110);
  for (const auto* const target : {"drink", "drink/17", "drink/partition-3", "order->drink"}) CHECK(shards(target) == 0b11000);
  for (const auto* const target : {"journal", "tea", ""}) CHECK(shards(target) == 0b11111);
}

}  // namespace crema::http::merged_reports_test
