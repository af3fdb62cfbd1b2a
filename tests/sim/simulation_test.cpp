// The simulator itself: runs are deterministic, its canaries are detected, and each of its checks can fail.
#include <catch2/catch.hpp>
#include <sstream>

#include "storage/layout/layout.hpp"
#include "testkit/sim/shrink.hpp"
#include "tests/sim/campaign.hpp"

namespace crema::sim::simulation_test {

namespace {

/// A run without a fault, whose disk is tampered with in the end.
violations found_after(const workload& s, std::function<void(storage::store&)> tamper) {
  run_plan plan{1, {}, {}};
  plan.tamper = std::move(tamper);
  return run(s, plan).found;
}

bool mentions(const violations& found, const std::string& text) {
  for (const auto& one : found.all())
    if (one.find(text) != std::string::npos) return true;
  return false;
}

void change(storage::store& disk, const std::function<void(storage::write_transaction&)>& how) {
  const auto t = disk.write();
  how(*t);
  t->commit();
}

/// Some orders are rejected, and their ids stay unused.
std::uint64_t order_after(std::uint64_t id, const storage::snapshot& data) {
  while (!data.get(storage::table::state, storage::row_key({false, stored_id_of("order")}, ++id))) REQUIRE(id < 100);
  return id;
}

}  // namespace

TEST_CASE("simulation: the same seed and faults produce the same hash, and another seed produces a different hash") {
  for (const auto& s : all_workloads()) {
    const auto faults = faults_of(11);
    const auto first = run(s, {11, faults, {}});
    CAPTURE(s.system);
    CHECK(first.found.all() == std::vector<std::string>{});
    CHECK(first.hash == run(s, {11, faults, {}}).hash);
    CHECK(first.hash != run(s, {12, faults, {}}).hash);
    CHECK(first.granted > 0);
  }
}

TEST_CASE("simulation: the same seed produces the same hash on files") {
  for (const auto& s : all_workloads()) {
    const run_plan plan{11, faults_of(11, place::on_files), {}, true};
    const auto first = run(s, plan);
    CAPTURE(s.system);
    CHECK(first.found.all() == std::vector<std::string>{});
    CHECK(first.hash == run(s, plan).hash);
    CHECK(first.granted > 0);
  }
}

TEST_CASE("simulation: the same seed produces the same hash on a cluster") {
  for (const auto& s : all_workloads()) {
    run_plan plan{11, faults_of(11, place::on_cluster), {}};
    plan.nodes = 3;
    const auto first = run(s, plan);
    CAPTURE(s.system);
    CHECK(first.found.all() == std::vector<std::string>{});
    CHECK(first.hash == run(s, plan).hash);
    CHECK(first.granted > 0);
  }
}

TEST_CASE("simulation: given a standalone node with one or several shards, when it crashes and loses power, then every invariant holds") {
  std::uint64_t seed = 0, process_starts = 0;
  for (const auto& s : all_workloads())
    for (const shard_id shards : {1U, 1U, 3U}) {
      ++seed;
      const auto result =
          run(s, {.seed = seed, .faults = faults_of(seed, place::on_files), .broken = {}, .on_files = true, .shards = shards});
      CAPTURE(s.system, seed, shards);
      CHECK(result.found.all() == std::vector<std::string>{});
      CHECK(result.granted > 0);
      process_starts += result.process_starts;
    }
  CHECK(process_starts > 2 * seed);
}

TEST_CASE("simulation: given a rule is broken on purpose, when 200 seeds run, then it is found in every system that has it", "[nightly]") {
  int broken = 0;
  for (const auto& name : canary_names())
    for (const auto& s : all_workloads()) {
      const auto rule = *find_canary(name);
      if (rule == canary::read_old_state) continue;  // it needs rules that often only read: tests/testkit/transaction_checks_test.cpp
      if (needs_services(rule) || !concerns(rule, s.declare()) || (needs_cluster(rule) && s.system != "cafeteria"))
        continue;  // consensus is the same for all systems
      ++broken;
      campaign c;
      c.system = s.system;
      c.last = 200;
      c.broken = rule;
      std::ostringstream told;
      CAPTURE(name, s.system);
      CHECK(run_campaign(c, told).has_value());
      CHECK(told.str().find("crema-sim --system " + std::string(s.system) + " --replay ") != std::string::npos);
      CHECK(told.str().find("--canary " + name) != std::string::npos);
    }
  CHECK(broken == 6 * 5 + 2 + 2 + 1);  // the cafeteria and the hotel have keyed aggregates, and breakfast has a shared participant
}

TEST_CASE("simulation: given a state row that differs from its journal, then the fold and verify detect it") {
  std::uint64_t first = 0;
  const auto found = found_after(workload_of("cafeteria"), [&](storage::store& disk) {
    change(disk, [&](storage::write_transaction& t) {
      first = order_after(0, t);
      const std::string other(*t.get(storage::table::state, storage::row_key({false, stored_id_of("order")}, order_after(first, t))));
      t.put(storage::table::state, storage::row_key({false, stored_id_of("order")}, first), other);
    });
  });
  CHECK(mentions(found, "order/" + std::to_string(first) + " has a stored state that differs from the result of its events"));
  CHECK(mentions(found, "verify: The state row of order/" + std::to_string(first)));
}

TEST_CASE("simulation: given a missing view row, then the workload and verify detect it") {
  std::uint64_t first = 0;
  const auto found = found_after(workload_of("cafeteria"), [&](storage::store& disk) {
    change(disk, [&](storage::write_transaction& t) {
      first = order_after(0, t);
      t.erase(storage::table::views, storage::row_key({true, stored_id_of("mypage")}, first));
    });
  });
  CHECK(mentions(found, "order " + std::to_string(first) + " lacks its payment, its drink or a page"));
  CHECK(mentions(found, "verify: The view row mypage/" + std::to_string(first) + " is missing"));
}

TEST_CASE("simulation: given a message stays in the outbox, then verify notices") {
  const auto found = found_after(workload_of("cafeteria"), [](storage::store& disk) {
    change(disk, [](storage::write_transaction& t) {
      t.put(storage::table::outbox, storage::outbox_key({{1, 0}, {3, 1}}, {{}, {stored_id_of("order"), stored_id_of("payment")}}),
            std::string(1, '\0'));
    });
  });
  CHECK(mentions(found, "verify: The outbox holds message 3-1"));
}

TEST_CASE("simulation: faults survive formatting and parsing, and invalid input is reported") {
  fault_list all;
  for (const auto kind : all_fault_kinds()) all.push_back({kind, all.size(), 7});
  CHECK(parse_faults(to_text(all)) == all);
  CHECK(parse_faults("none").empty());
  CHECK(to_text({}) == "none");
  CHECK_THROWS_WITH(parse_faults("crash@12"), Catch::Contains("'crash@12' is not a fault"));
  CHECK_THROWS_WITH(parse_faults("crash@x:1"), Catch::Contains("'crash@x:1' is not a fault"));
  CHECK_THROWS_WITH(parse_faults("crush@12:1"), Catch::Contains("there is no fault 'crush'; there are crash, "));
}

TEST_CASE("simulation: given a list of faults of which two matter, when it is shrunk, then those two are left") {
  fault_list all;
  for (std::uint64_t i = 0; i < 9; ++i) all.push_back({fault_kind::crash, i, i});
  int runs = 0;
  const auto has = [](const fault_list& some, std::uint64_t step) {
    return std::any_of(some.begin(), some.end(), [&](const auto& f) { return f.step == step; });
  };
  const auto left = shrink(all, [&](const fault_list& some) {
    ++runs;
    return has(some, 3) && has(some, 8);
  });
  CHECK(left == fault_list{all[3], all[8]});
  CHECK(runs < 40);
  CHECK(shrink(fault_list{}, [](const fault_list&) { return true; }).empty());
}

}  // namespace crema::sim::simulation_test
