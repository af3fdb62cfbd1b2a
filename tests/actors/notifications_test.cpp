// Notifications may be late, but are never lost, and each keeps its id.
#include <caf/send.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/supervision/services.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::notifications_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

using result_kind = call_result::kind;

constexpr std::uint16_t desk = 3;

std::multiset<std::string> texts(const stepped_node& n) {
  std::multiset<std::string> all;
  for (const auto& l : n.sink->delivered) all.insert(l.text);
  return all;
}

std::vector<std::string> told(const stepped_node& n) {
  std::vector<std::string> all;
  for (const auto& l : n.sink->delivered) all.push_back(l.to);
  return all;
}

// Sends notifications to each receiver.
void tell(stepped_node& n, const std::string& name, int from, int to) {
  for (int i = from; i < to; ++i) REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to " + name + std::to_string(i) + ": hello"}).rejected);
}

bool is_for(const outgoing_notification& n, std::string_view name) { return n.to.starts_with(name); }

actors::runtime_settings places(std::uint32_t n) {
  auto s = few_partitions();
  s.notify_concurrent_max = n;
  return s;
}

}  // namespace

TEST_CASE("notifications: given more unavailable receivers than slots, then all other receivers are notified immediately") {
  plain_node n(places(4));
  n.sink->answers = [](const outgoing_notification& o) {
    return is_for(o, "bad") ? delivery_report{result_kind::retry, "busy"} : delivery_report{result_kind::succeeded};
  };
  tell(n, "bad", 0, 10);
  tell(n, "good", 0, 5);
  CHECK(told(n) == std::vector<std::string>{"good0", "good1", "good2", "good3", "good4"});
  CHECK(testing::health_of(n)["notifications"]["failingReceivers"] == 10);
  CHECK_THAT(testing::conditions_of(n), Catch::StartsWith("desk cannot deliver notifications (warning)"));
  n.advance(milliseconds(300));
  tell(n, "good", 5, 6);
  CHECK(told(n).back() == "good5");
  n.sink->answers = nullptr;
  n.advance(milliseconds(1000));
  CHECK(told(n).size() == 16);
  CHECK(testing::health_of(n)["notifications"]["failingReceivers"] == 0);
  check_at_rest(n);
}

TEST_CASE("notifications: given receivers who reject for good, then theirs are dead letters after one try, and all others are told") {
  plain_node n(places(2));
  n.sink->answers = [](const outgoing_notification& o) {
    return is_for(o, "bad") ? delivery_report{result_kind::failed, "it answered 422"} : delivery_report{result_kind::succeeded};
  };
  tell(n, "bad", 0, 4);
  tell(n, "good", 0, 1);
  n.run_until_idle();
  CHECK(told(n) == std::vector<std::string>{"good0"});
  CHECK(n.node().show(operations::list_dead_letters{}).size() == 4);
  CHECK(n.node().show(operations::list_dead_letters{})[0]["error"] == "it answered 422");
  CHECK(n.shared().contexts[desk].dead_letters == 4);
  for (int reading = 0; reading < 2; ++reading) {
    const auto metrics = n.node().metrics();
    CHECK(metrics.find("# TYPE crema_dead_letters_total counter") != std::string::npos);
    CHECK(metrics.find("# TYPE crema_restarts_total counter") != std::string::npos);
    CHECK(metrics.find("crema_dead_letters_total{context=\"desk\"} 4") != std::string::npos);
  }
  for (const auto& [id, tries] : n.sink->tries) CHECK(tries == 1);
  check_at_rest(n);
}

TEST_CASE("notifications: given receivers that hang, then tries that come again take half of the places at the most") {
  plain_node n(places(4));
  n.sink->answers = [](const outgoing_notification& o) {
    return is_for(o, "bad") ? delivery_report{result_kind::retry, "busy"} : delivery_report{result_kind::succeeded};
  };
  tell(n, "bad", 0, 8);
  n.sink->hangs = [](const outgoing_notification& o) { return is_for(o, "bad"); };
  n.advance(milliseconds(1000));
  CHECK(n.sink->hanging == 2);
  tell(n, "good", 0, 3);
  CHECK(told(n).size() == 3);
}

TEST_CASE("notifications: a notification that exceeds its attempts becomes a dead letter, and keeps its id when replayed") {
  auto s = places(2);
  s.notify_tries_max = 3;
  plain_node n(s);
  n.sink->failures_left = 3;
  tell(n, "bad", 0, 1);
  n.advance(milliseconds(190 + 390));
  CHECK(n.sink->delivered.empty());
  n.advance(milliseconds(500));
  const auto letter = only_dead_letter(n);
  CHECK(letter["attempts"] == 3);
  CHECK(letter["message"] == "notification");
  CHECK(letter["error"] == "tried 3 times; last error: not now");
  check_at_rest(n);
  n.crash();
  n.run_until_idle();
  REQUIRE(only_dead_letter(n)["id"] == letter["id"]);
  REQUIRE_FALSE(resolve_only_letter(n, backlog_action::retry));
  REQUIRE(n.sink->delivered.size() == 1);
  CHECK(n.sink->tries == std::map<std::string, int>{{n.sink->delivered[0].id, 4}});
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  check_at_rest(n);
}

TEST_CASE("notifications: an expired notification becomes a dead letter, even across restarts") {
  auto s = places(2);
  s.notify_age_max = milliseconds(5000);
  plain_node n(s);
  n.sink->failures_left = for_ever;
  tell(n, "bad", 0, 1);
  n.advance(milliseconds(3000));
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  n.crash();
  n.run_until_idle();
  n.advance(milliseconds(1000));
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  n.advance(milliseconds(1100));
  CHECK(only_dead_letter(n)["error"] == "older than notify.ageMaxMs; last error: not now");
  check_at_rest(n);
}

TEST_CASE("notifications: given a receiver that requests a delay, then no attempt is made before it ends") {
  plain_node n(places(2));
  n.sink->answers = [](const outgoing_notification&) { return delivery_report{result_kind::retry, "busy", milliseconds(7000)}; };
  tell(n, "bad", 0, 1);
  n.sink->answers = nullptr;
  n.advance(milliseconds(6900));
  CHECK(n.sink->delivered.empty());
  n.advance(milliseconds(200));
  CHECK(n.sink->delivered.size() == 1);
}

TEST_CASE("notifications: an id names the system and the timeline: other data, other ids, a restart keeps them") {
  auto s = places(2);
  const auto ids = [](stepped_node& n) {
    n.run_until_idle();
    n.sink->failures_left = 1;
    tell(n, "bert", 0, 1);
    n.crash();
    n.run_until_idle();
    REQUIRE(n.sink->delivered.size() == 1);
    CHECK(n.sink->tries == std::map<std::string, int>{{n.sink->delivered[0].id, 2}});
    return n.sink->delivered[0].id;
  };
  stepped_node one(test_system(), s);
  const auto id = ids(one);
  CHECK(id.starts_with("testsystem-" + std::string(one.node().timeline()) + "-"));
  s.seed = 1;
  stepped_node other(test_system(), s);
  CHECK(ids(other) != id);
}

TEST_CASE("limits: given a full outbox, then only what would add to it is rejected, and health says so") {
  auto s = places(2);
  s.outbox_max = 4;
  plain_node n(s);
  n.sink->failures_left = for_ever;
  tell(n, "bad", 0, 4);
  CHECK(testing::health_of(n)["outbox"]["status"] == "DEGRADED");
  CHECK(testing::health_of(n)["outbox"]["full"] == nlohmann::json{"desk"});
  const auto rejected = n.ask("account", {}, deposit{1, "to bad9: hello"});
  REQUIRE(rejected.rejected);
  CHECK(rejected.rejected->kind == rejection_kind::overloaded);
  CHECK(rejected.rejected->detail.find("'desk' (runtime.outboxMax)") != std::string::npos);
  CHECK_FALSE(n.ask("account", 1, transfer{1, "t", "l"}).rejected);
  n.sink->failures_left = 0;
  n.advance(milliseconds(300));
  CHECK(testing::health_of(n)["outbox"]["status"] == "UP");
  CHECK_FALSE(n.ask("account", {}, deposit{1, "to good: hello"}).rejected);
  check_at_rest(n);
}

TEST_CASE(
    "notifications: given a long outage and a backlog beyond the memory limit, then all are delivered afterwards, and nothing was slowed") {
  constexpr int letters = 11500;  // beyond what the dispatcher keeps in memory
  auto s = few_partitions();
  s.active_max = 1000;
  plain_node n(s);
  n.sink->failures_left = for_ever;
  REQUIRE_FALSE(n.ask("account", {}, deposit{0, "0"}).rejected);
  answers all;
  for (int i = 1; i < letters; ++i) {
    all.push_back(n.send("account", 1, deposit{0, std::to_string(i)}));
    if (i % 100 == 0) n.run_until_idle();
  }
  n.run_until_idle();
  CHECK(count_ok(all) == letters - 1);
  CHECK(n.sink->delivered.empty());
  CHECK(n.shared().contexts[desk].outbox == letters);
  n.sink->failures_left = 0;
  n.advance(milliseconds(200));
  for (int i = 0; i < 70 && n.rows_in(storage::table::outbox) > 0; ++i) n.advance(milliseconds(1000));
  CHECK(n.rows_in(storage::table::outbox) == 0);
  CHECK(n.shared().contexts[desk].outbox == 0);
  const auto delivered = texts(n);
  CHECK(std::set<std::string>(delivered.begin(), delivered.end()).size() == letters);
  std::map<std::string, std::string> id_of;
  for (const auto& l : n.sink->delivered) CHECK(id_of.emplace(l.text, l.id).first->second == l.id);
}

TEST_CASE("notifications: a notification is sent only after its step is committed") {
  plain_node n;
  (void)n.send("account", {}, deposit{1, "a"});
  n.run_actors();
  CHECK(n.sink->delivered.empty());
  n.crash();
  n.run_until_idle();
  CHECK(n.sink->delivered.empty());
  (void)n.send("account", {}, deposit{1, "b"});
  n.run_actors();
  REQUIRE(n.commit());
  n.run_actors();
  CHECK(n.sink->delivered.size() == 1);
}

TEST_CASE(
    "notifications: given a crash or a killed dispatcher at any step of delivery, then each is delivered at least once, with one id") {
  for (const bool killed : {false, true}) {
    for (int step = 0, left = 1; left > 0; ++step) {
      CAPTURE(killed, step);
      plain_node n;
      n.sink->failures_left = 1;
      answers all;
      for (int i = 0; i < 3; ++i) all.push_back(n.send("account", {}, deposit{1, std::to_string(i)}));
      left = 1;
      for (int i = 0; i < step && left > 0; ++i) left = n.step() ? 1 : 0;
      if (killed)
        caf::anon_send_exit(n.shared().directory.calls(desk).get(), caf::exit_reason::kill);
      else
        n.crash();
      n.run_until_idle();
      n.advance(milliseconds(1000));
      const auto delivered = texts(n);
      for (int i = 0; i < 3; ++i) { CHECK((delivered.count(std::to_string(i)) >= 1) == all[static_cast<std::size_t>(i)]->ok()); }
      std::map<std::string, std::string> id_of;
      for (const auto& l : n.sink->delivered) CHECK(id_of.emplace(l.text, l.id).first->second == l.id);
      check_at_rest(n);
    }
  }
}

TEST_CASE("notifications: given free places, then what one person is told about one thing waits for what came before it") {
  plain_node n(places(4));
  n.sink->hangs = [](const outgoing_notification& o) { return o.text == "to ann: first"; };
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to ann: first"}).rejected);
  REQUIRE_FALSE(n.ask("account", 1, deposit{1, "to ann: second"}).rejected);
  REQUIRE_FALSE(n.ask("account", 1, deposit{1, "to bert: the same thing"}).rejected);
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to ann: another thing"}).rejected);
  n.run_until_idle();
  CHECK(texts(n) == std::multiset<std::string>{"to bert: the same thing", "to ann: another thing"});
}

TEST_CASE("notifications: a notification that keeps failing delays only those to the same person about the same thing") {
  plain_node n(places(4));
  n.sink->answers = [](const outgoing_notification& o) {
    return o.text == "to ann: first" ? delivery_report{result_kind::retry, "busy"} : delivery_report{result_kind::succeeded};
  };
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to ann: first"}).rejected);
  n.advance(milliseconds(1000));
  REQUIRE_FALSE(n.ask("account", 1, deposit{1, "to ann: second"}).rejected);
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to ann: another thing"}).rejected);
  CHECK(texts(n) == std::multiset<std::string>{"to ann: another thing"});
  CHECK(testing::health_of(n)["notifications"]["waitingForRetry"] == 2);
}

TEST_CASE(
    "notifications: given attempts that randomly fail, are rejected or are abandoned, then the order per person and subject is kept") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto settings = places(4);
    settings.notify_tries_max = 2;
    plain_node n(settings);
    rng random(seed);
    n.sink->answers = [&](const outgoing_notification&) {
      return delivery_report{random.one_in(3)    ? result_kind::retry
                             : random.one_in(10) ? result_kind::failed
                                                 : result_kind::succeeded,
                             "no"};
    };
    for (int thing = 0; thing < 3; ++thing) REQUIRE_FALSE(n.ask("account", {}, deposit{1, "to nobody: 0 0"}).rejected);
    for (int step = 0; step < 10; ++step)
      for (std::uint64_t thing = 1; thing <= 3; ++thing)
        (void)n.send("account", thing, deposit{1, "to ann: " + std::to_string(thing) + " " + std::to_string(step)});
    for (int i = 0; i < 100 && (i == 0 || n.rows_in(storage::table::outbox) > 0); ++i) n.advance(milliseconds(1000));
    std::map<std::string, std::string> last;  // by person and subject
    for (const auto& l : n.sink->delivered)
      if (l.to == "ann") CHECK(std::exchange(last[l.text.substr(0, l.text.size() - 1)], l.text) < l.text);
    CHECK(n.sink->delivered.size() + n.node().show(operations::list_dead_letters{}).size() == 33);
    CHECK(testing::health_of(n)["notifications"]["waitingForRetry"] == 0);
    check_at_rest(n);
  }
}

}  // namespace crema::notifications_test
