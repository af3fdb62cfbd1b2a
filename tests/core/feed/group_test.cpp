// Members and offsets of consumer groups. The test controls time and disk.
#include <catch2/catch.hpp>

#include "core/feed/group.hpp"
#include "tests/core/feed/listed_source.hpp"

namespace crema::group_test {

using namespace feed;
using enum group_error;

constexpr std::int64_t session_ms = 2000, rebalance_ms = 5000;

member newcomer(const std::vector<std::string>& protocols = {"range"}) {
  member m;
  m.session_ms = session_ms;
  m.rebalance_ms = rebalance_ms;
  for (const auto& p : protocols) m.protocols.emplace_back(p, "");
  return m;
}

struct billing {
  feed_settings settings;
  std::map<std::string, join_response> joined;
  std::map<std::string, std::pair<group_error, std::string>> synced;
  std::optional<group_error> outcome;
  testing::listed_source store;
  coordinator groups{settings, {&store}};
  std::int64_t now = 0;
  const topic orders{"orders", "orders"};

  consumer_group& whole() {
    group_error why{};
    auto* const found = groups.open("billing", now, why);
    REQUIRE(found != nullptr);
    return *found;
  }
  group& g() { return whole().members; }
  void pass(std::int64_t ms) { groups.tick(now += ms); }
  void join(const std::string& id, const member& m = newcomer(), bool confirms_id = false) {
    joined.erase(id);
    g().join(m, id, confirms_id, now, [this, id](const join_response& a) { joined[id] = a; });
  }
  void rejoin(const std::string& id) {
    auto m = newcomer();
    m.id = id;
    join(id, m);
  }
  void sync(const std::string& id) {
    g().sync({id, {}, joined.at(id).generation}, {{"a", {"first"}}, {"b", {"second", {{"orders", 1}}}}}, now,
             [this, id](group_error why, const std::string& share) {
               synced[id] = {why, share};
             });
  }
  group_error beat(const std::string& id, std::int32_t generation = 1) { return g().heartbeat({id, {}, generation}, now); }
  void join_two() {
    join("a");
    join("b");
    pass(settings.join_delay_ms);
  }
  void settle_two() {
    join_two();
    sync("a");
    sync("b");
  }
  void commit(std::uint64_t offset, const std::string& text = {}) {
    whole();
    outcome.reset();
    groups.commit("billing", {{&orders, 0, committed_offset{offset, text}}}, [this](group_error why) { outcome = why; });
  }
};

TEST_CASE_METHOD(billing, "group: members that join together form one generation, and get their leader's assignments") {
  join("a");
  pass(settings.join_delay_ms - 1);
  join("b");
  CHECK(joined.empty());
  pass(1);
  CHECK(joined.at("a").members.size() == 2);
  CHECK(joined.at("b").members.empty());
  sync("b");
  CHECK(synced.empty());
  CHECK(g().admit_commit({"b", {}, 1}, now) == rebalance_in_progress);
  sync("a");
  CHECK(synced.at("a").second == "first");
  CHECK(synced.at("b").second == "second");
}

TEST_CASE_METHOD(billing, "group: a silent member is removed when its session expires, and can no longer commit") {
  settle_two();
  pass(session_ms - 1);
  CHECK(beat("b") == none);
  pass(1);
  CHECK(beat("b") == rebalance_in_progress);
  CHECK(g().admit_commit({"b", {}, 1}, now) == none);
  rejoin("b");
  CHECK(joined.at("b").leader == "b");
  CHECK(g().admit_commit({"a", {}, 1}, now) == unknown_member_id);
  CHECK(g().admit_commit({"b", {}, 1}, now) == illegal_generation);
  CHECK(g().admit_commit({}, now) == unknown_member_id);
  CHECK(g().leave({"b"}, now) == none);
  CHECK(g().admit_commit({}, now) == none);
}

TEST_CASE_METHOD(billing, "group: a rebalance ends without a member that only sends heartbeats") {
  settle_two();
  rejoin("b");
  for (auto left = rebalance_ms; left > 0; left -= 1000) {
    CHECK(beat("a") == rebalance_in_progress);
    pass(1000);
  }
  CHECK(joined.at("b").members.size() == 1);
}

TEST_CASE_METHOD(billing, "group: if the leader fails before it assigns, the waiting members rejoin") {
  join_two();
  sync("b");
  pass(session_ms);
  CHECK(synced.at("b").first == rebalance_in_progress);
  pass(1);
  rejoin("b");
  CHECK(joined.at("b").generation == 2);
}

TEST_CASE_METHOD(billing, "group: a restarted instance replaces and fences its predecessor") {
  settings.members_max = 1;
  auto m = newcomer();
  m.instance = "till";
  join("a", m);
  join("b", m);
  pass(settings.join_delay_ms);
  CHECK(joined.at("a").error == fenced_instance_id);
  CHECK(g().heartbeat({"a", "till", 1}, now) == fenced_instance_id);
  CHECK(joined.at("b").members.size() == 1);
  CHECK(g().leave({"", "till"}, now) == none);
}

TEST_CASE_METHOD(billing, "group: the chosen protocol is the most preferred one that all members support") {
  join("a", newcomer({"own", "range", "sticky"}));
  for (const auto* id : {"b", "c"}) join(id, newcomer({"sticky", "range"}));
  join("d", newcomer({"own"}));
  pass(settings.join_delay_ms);
  CHECK(joined.at("a").protocol == "sticky");
  CHECK(joined.at("d").error == inconsistent_group_protocol);
}

TEST_CASE_METHOD(billing, "group: each limit is enforced exactly, and an unused id frees its slot") {
  settings.members_max = 2;
  const auto ask = [&](const char* id, std::int64_t session, std::size_t bytes = 1) {
    auto m = newcomer({std::string(bytes, 'p')});
    m.session_ms = session;
    join(id, m, true);
    return joined.at(id).error;
  };
  CHECK(ask("a", settings.session_ms_min - 1) == invalid_session_timeout);
  CHECK(ask("a", settings.session_ms_max + 1) == invalid_session_timeout);
  CHECK(ask("a", session_ms, settings.member_bytes_max + 1) == policy_violation);
  CHECK(ask("a", settings.session_ms_min, settings.member_bytes_max) == member_id_required);
  CHECK(ask("b", settings.session_ms_max) == member_id_required);
  CHECK(ask("c", session_ms) == group_max_size_reached);
  pass(settings.session_ms_min);
  CHECK(ask("c", session_ms) == member_id_required);
  rejoin("a");
  CHECK(joined.at("a").error == unknown_member_id);
}

TEST_CASE_METHOD(billing, "coordinator: a commit is answered when it is durable, and one that failed is forgotten") {
  commit(5);
  CHECK(!outcome);
  store.commit();
  CHECK(outcome == none);
  commit(9);
  store.begin_term(2);
  CHECK(outcome == not_coordinator);
  store.is_full = true;
  commit(11);
  CHECK(outcome == coordinator_not_available);
  CHECK(whole().next_of(orders, 0) == 5);
}

TEST_CASE_METHOD(billing, "coordinator: a new coordinator continues with the last generation, and keeps nothing of an ended group") {
  settle_two();
  pass(0);
  store.commit();
  join("c");
  store.begin_term(0);
  pass(10 * session_ms);
  CHECK(joined.at("c").error == not_coordinator);
  store.begin_term(2);
  pass(0);
  CHECK(beat("b") == none);
  CHECK(g().members().at(1)->assigned.partitions.at(0) == std::pair<std::string, std::uint32_t>("orders", 1));
  pass(session_ms);
  store.commit();
  CHECK(groups.all().empty());
  CHECK(store.durable.empty());
}

TEST_CASE_METHOD(billing, "group: an assignment may be as large as a member, and no larger") {
  join_two();
  settings.member_bytes_max = std::string_view("second").size() - 1;
  sync("a");
  CHECK(synced.at("a").first == policy_violation);
  ++settings.member_bytes_max;
  sync("a");
  CHECK(synced.at("a").first == none);
}

TEST_CASE_METHOD(billing, "coordinator: when the memory for groups is full, nothing grows, and existing groups keep working") {
  join_two();
  settings.groups_bytes_max = g().bytes();
  sync("a");
  CHECK(synced.at("a").first == policy_violation);
  settings.groups_bytes_max += 1000;
  sync("a");
  commit(1, "note");
  settings.groups_bytes_max = g().bytes() + 4;
  pass(0);
  for (const bool confirms_id : {false, true}) {
    join("c", newcomer(), confirms_id);
    CHECK(joined.at("c").error == policy_violation);
  }
  commit(2, "notes");
  CHECK(outcome == policy_violation);
  commit(2, "more");
  store.commit();
  CHECK(outcome == none);
  rejoin("a");
  rejoin("b");
  pass(0);
  sync("a");
  CHECK(synced.at("a").first == none);
  CHECK(g().leave({"b"}, now) == none);
  pass(0);
  join("c", newcomer(), true);
  CHECK(joined.at("c").error == member_id_required);
}

}  // namespace crema::group_test
