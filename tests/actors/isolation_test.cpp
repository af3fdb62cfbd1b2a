// A failure is charged to the smallest unit that explains it. In virtual time, with the cafeteria: order asks payment, which asks sale.
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::isolation_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

actors::runtime_settings with_faults() {
  auto s = few_partitions();
  s.faults_enabled = true;
  return s;
}

/// The regular customer has the first sale.
struct cafe : stepped_node {
  explicit cafe(actors::runtime_settings s = with_faults()) : stepped_node(cafeteria::cafeteria(), std::move(s)) {
    run_until_idle();
    order(regular);
    run_until_idle();
  }
  std::shared_ptr<pending> order(const std::string& phone) { return send("order", {}, cafeteria::place_order{phone, "tea", 1, 1}); }
  /// Ten seconds of the regular's orders, beside ten others a second.
  void offer(int per_second) {
    for (int ms = 0; ms < 10'000; ++ms) {
      if (ms * per_second / 1000 != (ms + 1) * per_second / 1000) of_regular.push_back(order(regular));
      if (ms % 100 == 0) of_others.push_back(order("0102000" + std::to_string(1000 + ms / 100)));
      run_until_idle();
      advance(1ms);
    }
  }
  void check_others_are_served() {
    advance(100ms);
    CHECK(count_ok(of_others) == std::ssize(of_others));
    for (const auto& c : shared().contexts) CHECK_FALSE(c.bulkhead.opening.get());
  }
  json actors(operations::list_actors filter = {}) {
    json report;
    node().run(filter, [&](const auto& made) { report = reports::write(*made); });
    run_until_idle();
    return report;
  }

  const std::string regular = "01012345678";
  answers of_regular, of_others;
};

}  // namespace

TEST_CASE("isolation: given a busy aggregate, then it serves what it can, rejects the rest at once, and nobody else is rejected") {
  const auto per_second = GENERATE(24, 40, 100);
  CAPTURE(per_second);
  auto s = with_faults();
  s.contexts["sale"].bulkhead.concurrent_max = 2;
  cafe n(s);
  REQUIRE(n.node().try_read(
      operations::add_fault{{{"target", "sale/1"}, {"kind", "slow"}, {"delayMinMs", 40}, {"delayMaxMs", 60}, {"seed", 1}}}));
  n.offer(per_second);
  CHECK(count_ok(n.of_regular) >= 190);
  CHECK(count_ok(n.of_regular) <= 205);
  const auto has_timed_out = [](const auto& p) { return p->done() && !p->ok() && p->answer->rejected->kind == rejection_kind::timed_out; };
  CHECK(std::ranges::count_if(n.of_regular, has_timed_out) <= 10);
  n.check_others_are_served();
}

TEST_CASE("isolation: given a sick aggregate, then only its callers fail, and no circuit opens, not even its caller's") {
  const std::string kind = GENERATE("throw", "crash", "hang");
  CAPTURE(kind);
  cafe n;
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "sale/1"}, {"kind", kind}}}));
  n.offer(30);
  CHECK(count_ok(n.of_regular) == 0);
  n.check_others_are_served();
}

TEST_CASE("isolation: the time of a call that timed out is not charged to the next one") {
  cafe n;
  n.advance(5s);
  REQUIRE(n.node().try_read(
      operations::add_fault{{{"target", "sale/1"}, {"kind", "slow"}, {"delayMinMs", 2500}, {"delayMaxMs", 2500}, {"count", 1}}}));
  for (const auto pause : {800ms, 1800ms}) {
    n.order(n.regular);
    n.run_until_idle();
    n.advance(pause);
  }
  n.of_others.push_back(n.order("01020001000"));
  n.check_others_are_served();
}

TEST_CASE("isolation: given several poison messages to one aggregate, then each delays the next by its own retries only") {
  plain_node n;
  const fault always("note:bad");
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "first"}).rejected);
  for (int i = 0; i < 5; ++i)
    for (const auto* const tag : {"bad", "good"}) REQUIRE_FALSE(n.ask("account", 1, deposit{1, tag}).rejected);
  n.advance(5 * (10ms + 20ms + 40ms + 80ms + 10ms));
  CHECK(times(n.row<shadow>("shadow", 1)->tags, "good") == 5);
  CHECK(n.rows_in(storage::table::deadletters) == 5);
}

TEST_CASE("isolation: the list of actors has the worst first, and one actor opens to its mailbox") {
  cafe n;
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "sale/1"}, {"kind", "hang"}}}));
  for (int i = 0; i < 3; ++i) {
    n.order(n.regular);
    n.run_until_idle();
    n.advance(100ms);
  }
  const auto sale = n.system().context_named("sale").index;
  const auto all = n.actors();
  CHECK(all.at("actors").front().at("oldestAgeMs") == 300);
  CHECK(all.at("actors").back().at("state") == "idle");
  const auto one = n.actors({sale, 1});
  CHECK(one.at("contexts") == json::array({{{"name", "sale"}, {"waiting", 3}, {"oldestAgeMs", 300}}}));
  REQUIRE(one.at("actors").size() == 1);
  const auto& actor = one.at("actors").front();
  CHECK(actor.at("mailbox") == 3);
  CHECK(actor.at("step") == json{{"message", "count_sale"}, {"ageMs", 300}});
  CHECK(actor.at("messages").back() == json{{"message", "count_sale"}, {"kind", "ask"}, {"ageMs", 100}});
  CHECK(n.actors({sale, 2}).at("actors").empty());
}

TEST_CASE("isolation: the list of actors has at most 100, and counts the others") {
  plain_node n;
  const auto accounts = GENERATE(100, 101);
  for (int i = 0; i < accounts; ++i) REQUIRE_FALSE(n.ask("account", {}, deposit{1, "d"}).rejected);
  json report;
  n.node().run(operations::list_actors{0}, [&](const auto& made) { report = reports::write(*made); });
  n.run_until_idle();
  CHECK(report.at("actors").size() == 100);
  CHECK(report.at("more") == accounts - 100);
}

}  // namespace crema::isolation_test
