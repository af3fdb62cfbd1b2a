// A context whose evolve changes: the state rebuild, the scrub of its states, and the check before the upgrade.
#include <caf/scheduler/test_coordinator.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "storage/maintenance/upgrade_report.hpp"
#include "storage/tables/build_state.hpp"
#include "testkit/rng.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/club.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::club::state_rebuild_test {

using namespace std::chrono_literals;
using Catch::Contains;

namespace {

using data = std::shared_ptr<storage::store>;
const edition second{.counts_amounts = true, .version = 2};
constexpr std::uint64_t becomes_archived = 1, comes_back = 2, regular = 3, members = 8;

struct club_node : testing::stepped_node {
  club_node(const edition& e, data disk, std::uint32_t step_size = 16)
      : stepped_node(declaration(e), {.partitions = 2, .build_step_size = step_size, .rebuild_on_read_max = 40}, std::move(disk)) {}

  std::int64_t points_of(std::uint64_t id) { return row<member>("member", id).value().points; }
  bool is_rebuilding_states() { return storage::is_rebuilding_states(*disk()->read(), system().contexts[0]); }
  result<page> list() { return node().list({false, 0}, {}); }
};

// With the second edition, the members have 3, 30, 30, 40, 50 … points. The regular has many records.
data old_data(std::int64_t last_amount = 10 * members, int check_ins = 9) {
  club_node n({}, nullptr);
  n.run_until_idle();
  for (const std::int64_t first : {3L, 10L, 30L, 40L, 50L, 60L, 70L, last_amount}) n.ask("member", {}, join{"Ann", first});
  for (int i = 0; i < 2; ++i) n.ask("member", comes_back, spend{10});
  for (int i = 0; i < check_ins; ++i) n.ask("member", regular, check_in{}, idempotency_key{{static_cast<std::uint8_t>(i)}, 1});
  n.advance(50ms);
  REQUIRE_FALSE(n.row<member>("member", comes_back));
  return n.disk();
}

storage::upgrade_report check(const data& old, const system_declaration& system) {
  const auto before = testing::table_of(*old, storage::table::meta);
  auto report = storage::check_upgrade(*old, system, [](const std::string&, std::uint64_t) {});
  CHECK(testing::table_of(*old, storage::table::meta) == before);
  return report;
}

}  // namespace

TEST_CASE("state rebuild: given a new version, then rows are right at each commit, lists wait, and a crash loses no progress") {
  club_node n(second, old_data());
  int commits = 0;
  for (; n.is_rebuilding_states(); ++commits) {
    REQUIRE(commits < 100);
    CHECK_FALSE(n.row<member>("member", becomes_archived));
    CHECK(n.points_of(comes_back) == 30);
    CHECK(n.points_of(members) == 80);
    CHECK_THAT(n.list().why().detail, Contains("/members is being built") && Contains("rows"));
    CHECK(testing::health_of(n)["builds"]["unfinished"][0]["name"] == "members");
    testing::check_disk(n);
    if (commits % 10 == 3) n.crash();
    n.run_actors();
    n.commit();
  }
  CHECK(commits > 5);
  n.advance(50ms);
  CHECK(n.list()->total == members - 1);
  CHECK(n.node().find({false, 0}, n.system().contexts[0].resource->finders[0], {std::int64_t{30}}, {})->rows.size() == 2);
  CHECK_FALSE(testing::health_of(n).contains("states"));
  testing::check_at_rest(n);
}

TEST_CASE("state rebuild: given commands at any moment, then no decision sees an old state, and the indexes stay right") {
  const auto old = old_data();
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    testing::rng random(seed);
    club_node n(second, testing::copy_of(*old), 1 + seed % 32);
    n.run_actors();
    for (auto id = members; id >= comes_back; --id) {
      n.send("member", id, double_points{});
      for (auto steps = random.below(12); steps > 0; --steps) random.below(4) == 0 ? n.commit() : n.coordinator().try_run_once();
    }
    n.advance(100ms);
    for (auto id = comes_back; id <= members; ++id) CHECK(n.points_of(id) == 20 * static_cast<std::int64_t>(std::max(id, regular)));
    testing::check_at_rest(n);
  }
}

TEST_CASE("state rebuild: given an outdated row, then a read folds it if it has at most rebuild_on_read_max events") {
  CHECK(club_node(second, old_data(80, 38)).points_of(regular) == 30);
  CHECK_THROWS_AS(club_node(second, old_data(80, 39)).points_of(regular), query_rejected);
}

TEST_CASE(
    "state rebuild: given an evolve that throws, then only that aggregate and the lists fail, and a rollback restores the old states") {
  const auto old = old_data(unexpected_amount);
  {
    club_node n(second, old);
    n.advance(50ms);
    CHECK(testing::health_of(n)["backgroundJobs"]["status"] == "DEGRADED");
    CHECK_THROWS_AS(n.points_of(members), query_rejected);
    CHECK(n.ask("member", 7, spend{1}).resource.row.as<member>()->points == 71);
    CHECK(old->read()->get(storage::table::state, storage::row_key(n.system().contexts[0].resource->id, comes_back)));  // a later row
  }
  CHECK_FALSE(check(old, declaration({.version = 2})).passed());  // a correction needs another version
  CHECK(check(old, declaration({.version = 3})).passed());
  club_node n({}, old);
  n.advance(50ms);
  CHECK(n.points_of(becomes_archived) == 1);
  CHECK(n.points_of(7) == 2);
  testing::check_at_rest(n);
}

TEST_CASE("state rebuild: given reference data, then a decision sees their new states before the state rebuild ends") {
  club_node n({.counts_amounts = true, .version = 2, .is_reference_data = true}, old_data(), 1);
  n.run_actors();
  const auto sent = n.send("visit", 1, sum_points{});
  while (!sent->done()) REQUIRE(n.step());
  CHECK(n.is_rebuilding_states());
  CHECK(n.row<visit>("visit", 1)->points == 30 + 30 + 40 + 50 + 60 + 70 + 80);
}

TEST_CASE("state rebuild: given a copy of reference data from a shard with the old version, then a decision that reads it is rejected") {
  const auto system = declaration({.version = 2, .is_reference_data = true});
  testing::stepped_shards all(system, {}, 2);
  const auto id = all[0].send("member", {}, join{"Ann", 1});
  all.wait(1s);
  all[0].send("member", id->answer.value().resource.id, check_in{});
  all.wait(1s);
  REQUIRE_FALSE(all[0].ask("visit", 2, sum_points{}).rejected);
  all[0].shared().references->set_copy(1, {.entries = storage::read_reference_rows(*old_data()->read(), system, system.catalog())});
  CHECK_THAT(all[0].ask("visit", 2, sum_points{}).rejected.value().detail, Contains("do not all have version 2"));
}

TEST_CASE("scrub: given a changed evolve with the same version, then health names the context and the fix") {
  club_node n({.counts_amounts = true}, old_data(1));
  n.advance(100ms);
  const auto states = testing::health_of(n).at("states");
  CHECK(states["status"] == "DEGRADED");
  CHECK_THAT(states["problems"][0].get<std::string>(),
             Contains("States of member") && Contains("7 of 8 checked states") && Contains("member/1") && Contains(".version(2)"));
}

TEST_CASE("check-upgrade: given changed functions, then it has counts and examples, and a changed evolve needs a new version") {
  const auto old = old_data(1);
  CHECK_THAT(to_text(check(old, declaration())), Contains("rebuild nothing") && Contains("/members: 0 of 8") && Contains("passed"));
  const auto version = GENERATE(1U, 2U), view_version = GENERATE(1U, 2U);
  const auto report = check(old, declaration({true, version, 5, view_version}));
  CHECK(report.passed() == (version == 2));
  CHECK(report.builds.size() == version);  // the view is rebuilt in either case
  CHECK_THAT(to_text(report), Contains("/members: 7 of 8 rows differ") && Contains("5 in 'points'") &&
                                  Contains("/members/1  it becomes archived") && Contains("/members/3  points: 1 -> 30") &&
                                  Contains("/turnovers/1  amount: 3 -> 8"));
}

TEST_CASE("check-upgrade: given a rejection or a function that throws, then it fails with the reason") {
  const auto old = old_data(unexpected_amount);
  CHECK_THAT(to_text(check(old, declaration(second))),
             Contains("member/8 cannot be rebuilt from its events: this amount") && Contains("failed"));
  CHECK_THAT(to_text(check(old, declaration({.fee = -1, .view_version = 2}))), Contains("the fee is negative") && Contains("failed"));
  CHECK_THAT(to_text(check(old, system_builder("club").build())), Contains("would not start") && Contains("removed_context"));
}

TEST_CASE("check-upgrade: given a personal field that differs, then its values are not shown") {
  storage::row_differences found;
  found.add(1, value::of(member{"Ann", 1}), value::of(member{"Bob", 2}));
  CHECK(found.examples.at(0).change == "name: not shown, points: 1 -> 2");
}

}  // namespace crema::club::state_rebuild_test
