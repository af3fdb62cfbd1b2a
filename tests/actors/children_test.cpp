// Children: each is created once, with a new id, in its parent's shard.
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/club.hpp"
#include "tests/actors/stepped_shards.hpp"

namespace crema::club::children_test {

using namespace std::chrono_literals;
using Catch::Contains;

static system_declaration with_walk_ins() {
  return declaration({.more = [](auto&, auto& visits) { visits.template handles<walk_in>().template on_create<walk_in>(); }});
}

TEST_CASE("children: given a crash at any step, then each event has exactly one child, and no id is used twice") {
  const bool is_stopped = GENERATE(false, true);
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(is_stopped, steps);
    testing::stepped_node n(declaration(), {.partitions = 2, .batch_items_max = 1});
    n.run_until_idle();
    n.ask("member", {}, join{"Ann", 1});
    n.switch_context("visit", !is_stopped);
    n.send("member", 1, check_in{});
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    n.crash();
    n.run_until_idle();
    n.ask("member", 1, check_in{});
    n.switch_context("visit", true);
    n.advance(20ms);
    const auto events = n.event_names();
    CHECK(std::ssize(n.node().list({false, 1}, {})->rows) == std::ranges::count(events, "CheckedIn"));
    CHECK(std::ranges::count(events, "VisitBegan") == std::ranges::count(events, "CheckedIn"));
    testing::check_at_rest(n);
  }
}

TEST_CASE("children: in every layout, they are created, get messages, and keep their ids across a crash") {
  testing::stepped_shards all(declaration(), {}, GENERATE(testing::layouts()));
  std::vector<std::uint64_t> members;
  for (const auto* const who : {"Ann", "Bob", "Cy"})
    members.push_back(all.shard_of("member", placement_hash(who)).ask("member", {}, join{who, 1}).resource.id);
  for (const std::size_t expected : {3U, 6U}) {
    for (const auto id : members) REQUIRE_FALSE(all.owning_shard("member", id).ask("member", id, check_in{}).rejected);
    all.wait(1s);
    CHECK(all.rows<visit>("visit").size() == expected);
    all.crash();
    all.run_until_idle();
  }
  for (const auto& [id, v] : all.rows<visit>("visit"))
    CHECK_FALSE(all.owning_shard("visit", id).ask("visit", id, add_guest{"Dee"}).rejected);
  all.check_at_rest();
}

TEST_CASE("children: in every layout, parents and requests never take the same id, and each response names its aggregate") {
  const auto in = GENERATE(testing::layouts());
  testing::stepped_shards all(with_walk_ins(), {}, in);
  const auto ann = all.shard_of("member", placement_hash("Ann")).ask("member", {}, join{"Ann", 1}).resource.id;
  std::map<std::uint64_t, std::int64_t> parents;
  for (std::uint8_t round = 1; round <= 4; ++round) {
    const idempotency_key key{{round}, 1};
    all.intercepts = [](const testing::shard_message&) { return true; };  // the child's shard has not heard of it
    const auto children = all.owning_shard("member", ann).ask("member", ann, check_in{}, key).children;
    REQUIRE(children.size() == 1);
    CHECK(children[0].collection == "visits");
    CHECK(parents.emplace(children[0].id, ann).second);
    for (std::uint64_t home = 0; home < 2; ++home)
      CHECK(parents.emplace(all.shard_of("visit", home).ask("visit", {}, compose<walk_in>(name{"Cy"}, member_id{})).resource.id, 0).second);
    all.intercepts = {};
    if (round == 1) all.crash();
    if (round == 2) all.restore(all.size() == 1 || in.is_split ? all.size() : 3);
    all.wait(1s);
    CHECK(all.owning_shard("member", ann).ask("member", ann, check_in{}, key).children == children);
  }
  std::map<std::uint64_t, std::int64_t> found;
  for (const auto& [id, v] : all.rows<visit>("visit")) found[id] = v.member_id;
  CHECK(found == parents);
  all.check_at_rest();
}

TEST_CASE("children: given a message to an id that no parent has allocated, then it creates nothing") {
  const auto stray = [](system_builder& s, auto& visits) {
    visits.template handles<walk_in>().template on_create<walk_in>();
    s.whenever<joined>().tell<add_guest>().at([](const joined&) { return 1; });
  };
  testing::stepped_shards all(declaration({.more = stray}), {}, {1, true});
  all.run_until_idle();
  REQUIRE(all.shard_of("visit").ask("visit", {}, compose<walk_in>(name{"Cy"}, member_id{})).resource.id == 2);
  all.shard_of("member").ask("member", {}, join{"Ann", 1});
  all.wait(1s);
  CHECK(all.rows<visit>("visit").size() == 1);
  CHECK(all.rows_in(storage::table::deadletters) == 1);
}

TEST_CASE("children: a request cannot name a parent, neither with the creation nor later") {
  testing::stepped_node n(with_walk_ins());
  n.run_until_idle();
  const auto of_member = compose<walk_in>(name{"Cy"}, member_id{1});
  CHECK_THAT(n.ask("visit", {}, of_member).rejected.value().detail, Contains("Only its parent can create a visit"));
  const auto orphan = n.ask("visit", {}, compose<walk_in>(name{"Cy"}, member_id{})).resource.id;
  CHECK_THAT(n.ask("visit", orphan, of_member).rejected.value().detail, Contains("Only its parent can create a visit"));
}

TEST_CASE("children: given an id that is in use, then the creation becomes a dead letter and changes nothing") {
  testing::stepped_node n(with_walk_ins(), {.choose_id = [](const auto&) { return 1U; }});
  n.run_until_idle();
  n.ask("visit", {}, compose<walk_in>(name{"Cy"}, member_id{}));
  n.ask("member", {}, join{"Ann", 1});
  n.ask("member", 1, check_in{});
  n.advance(20ms);
  CHECK(n.row<visit>("visit", 1)->member_id == 0);
  CHECK(n.rows_in(storage::table::deadletters) == 1);
}

TEST_CASE("children: given restores into other numbers of shards, then old, pending and new ones are beside their parents") {
  testing::stepped_shards all(declaration(), {}, 1);
  for (const auto* const who : {"Ann", "Bob", "Cy", "Dee", "Eve"}) all[0].ask("member", {}, join{who, 1});
  std::size_t expected = 0;
  for (const shard_id shards : {3U, 2U, 4U, 1U}) {
    for (const bool is_running : {true, false}) {
      for (shard_id s = 0; s < all.size(); ++s) all[s].switch_context("visit", is_running);
      for (std::uint64_t id = 5; id > 0; --id, ++expected)
        REQUIRE_FALSE(all.owning_shard("member", id).ask("member", id, check_in{}).rejected);
    }
    all.restore(shards);
    for (shard_id s = 0; s < shards; ++s) all[s].switch_context("visit", true);
    all.wait(1s);
    CHECK(all.rows<visit>("visit").size() == expected);
    for (const auto& [id, v] : all.rows<visit>("visit")) {
      CHECK(all.owning_shard("visit", id).row<visit>("visit", id));
      CHECK(all.owning_shard("visit", id).row<member>("member", static_cast<std::uint64_t>(v.member_id)));
    }
    all.check_at_rest();
  }
}

TEST_CASE("children: given an erasure of the parent, then its children lose their personal fields, too") {
  testing::stepped_shards all(declaration(), {}, 1);
  for (const auto* const who : {"Ann", "Bob"}) all[0].ask("member", {}, join{who, 1});
  for (const auto id : {2U, 1U}) all[0].ask("member", id, check_in{});
  all[0].ask("visit", 1, add_guest{"Cy"});
  all[0].ask("visit", 2, add_guest{"Dee"});
  all.restore(1, {}, {"member/1"});
  CHECK(all.rows<visit>("visit").at(1).name == "Cy");
  CHECK(all.rows<visit>("visit").at(2).name.empty());
}

TEST_CASE("children: given an erasure of a child that has its parent's id, then the parent keeps its data") {
  testing::stepped_shards all(declaration(), {}, 1);
  all[0].ask("member", {}, join{"Ann", 1});
  all[0].ask("member", 1, check_in{});
  all[0].ask("visit", 1, add_guest{"Cy"});
  all.restore(1, {}, {"visit/1"});
  CHECK(all.rows<visit>("visit").at(1).name.empty());
  CHECK(all.rows<member>("member").at(1).name == "Ann");
}

TEST_CASE("children: given a policy that names another parent, then the request fails") {
  const auto wrong = [](system_builder& s, auto&) { s.whenever<joined>().tell<begin_visit>([](const joined&) { return begin_visit{7}; }); };
  testing::stepped_node n(declaration({.more = wrong}), {.partitions = 2, .poison_attempts = 1});
  n.run_until_idle();
  CHECK(n.ask("member", {}, join{"Ann", 1}).rejected);
  CHECK(n.event_names().empty());
}

TEST_CASE("children: a declaration that would confuse their ids is rejected") {
  const auto with = [](const decltype(edition::more)& more) { return declaration({.more = more}); };
  using visits = context_builder<visit>;
  CHECK_THROWS_WITH(with([](auto&, visits& v) { v.on_create<begin_visit>(); }), Contains("'begin_visit'; give the request another"));
  CHECK_THROWS_WITH(with([](auto&, visits& v) { v.asks<begin_visit>(); }), Contains("give the ask another"));
  CHECK_THROWS_WITH(with([](auto&, visits& v) { v.on_action<add_guest>("member"); }), Contains("rename that action"));
  CHECK_THROWS_WITH(with([](system_builder& s, auto&) { s.whenever<visit_began>().tell<begin_visit>(); }),
                    Contains("'VisitBegan' another command"));
  CHECK_THROWS_WITH(with([](system_builder& s, auto&) { s.whenever<joined>().tell<add_guest>(); }), Contains("add .at(…) to 'add_guest'"));
  CHECK_THROWS_WITH(with([](system_builder& s, auto&) { s.whenever<guest_added>().tell<check_in>(); }),
                    Contains("add .at(…) to 'check_in'"));
}

}  // namespace crema::club::children_test
