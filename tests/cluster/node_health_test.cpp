// The node health rule, on detectors that exchange their reports in virtual time.
#include <catch2/catch.hpp>

#include "cluster/health/defect_detector.hpp"

namespace crema::cluster::node_health_test {

using namespace std::chrono_literals;
using names = std::vector<std::string>;

namespace {

struct three_nodes {
  struct node {
    defect_detector detector;
    defect_detector::observation seen{0, 3, {"n1", "n2", "n3"}, true, {}, 1ms};
    std::chrono::milliseconds clock_error{0};
    node_health_view view = {};
  };

  three_nodes() {
    for (const auto* name : {"n1", "n2", "n3"}) all.emplace(name, node{{name, {}}});
    run(5s);
  }
  node& operator[](const std::string& name) { return all.at(name); }

  void run(std::chrono::milliseconds time) {
    for (const auto end = now + time; now < end; now += 250ms)
      for (auto& [name, n] : all) {
        n.seen.wall_ms = to_ms(now + n.clock_error);
        n.view = n.detector.step(n.seen, now);
        const auto report = encode(n.view.reports.at(name));
        for (auto& [to, other] : all)
          if (to != name) other.detector.receive(name, decode<node_health_report>(report), to_ms(now + other.clock_error + delay), now);
      }
  }
  names unready() const {
    names found;
    for (const auto& [name, n] : all)
      if (n.view.defers_to_healthier_node()) found.push_back(name);
    return found;
  }

  std::map<std::string, node> all;
  instant now;
  std::chrono::milliseconds delay{0};  // by the receiver's clock
};

}  // namespace

TEST_CASE("node health: a disk is slow above slow_sync, and above four times the majority's time") {
  three_nodes t;
  const auto others = GENERATE(1ms, 200ms);
  const auto limit = std::max(100ms, 4 * others);
  t["n3"].seen.sync = others;
  t["n2"].seen.sync = limit;
  t.run(1min);
  CHECK(t["n1"].view.problems().empty());
  t["n2"].seen.sync = limit + 1us;
  t.run(5s);
  CHECK(t.unready() == names{"n2"});
  CHECK(t["n1"].view.problems().at(0).starts_with("n2 is degraded: its disk is slow."));
}

TEST_CASE("node health: occasional long syncs are no defect, nor is a shared disk that the nodes find slow one after the other") {
  three_nodes t;
  for (int step = 0; step < 100; ++step, t.run(250ms)) {
    t["n2"].seen.sync = step % 3 == 0 ? 2500ms : 1ms;
    REQUIRE(t.unready().empty());
  }
  t["n2"].seen.sync = 1ms;
  t.run(5s);
  for (auto& [name, n] : t.all) {
    n.seen.sync = 350ms;
    t.run(1s);
  }
  for (int step = 0; step < 40; ++step, t.run(250ms)) REQUIRE(t.unready().empty());
}

TEST_CASE("node health: a slow disk stays degraded near the limit, and through short recoveries") {
  three_nodes t;
  for (const auto sync : {350ms, 60ms, 60ms, 1ms, 350ms, 1ms}) {
    t["n2"].seen.sync = sync;
    t.run(9s);
    REQUIRE(t.unready() == names{"n2"});
  }
  t.run(5s);
  CHECK(t.unready().empty());
  for (const auto sync : {350ms, 1ms, 1ms}) {  // a relapse counts for twice as long
    t["n2"].seen.sync = sync;
    t.run(9s);
    CHECK(t.unready() == names{"n2"});
  }
  t.run(1h + 5s);  // then it is forgiven
  t["n2"].seen.sync = 350ms;
  t.run(9s);
  t["n2"].seen.sync = 1ms;
  t.run(15s);
  CHECK(t.unready().empty());
}

TEST_CASE("node health: a clock is wrong within a second of exceeding clock_offset_max") {
  three_nodes t;
  const auto sign = GENERATE(1, -1);
  t["n2"].clock_error = sign * 2000ms;
  t.run(10s);
  CHECK(t.unready().empty());
  t["n2"].clock_error = sign * 2001ms;
  t.run(1s);
  CHECK(t.unready() == names{"n2"});
  CHECK(t["n2"].view.clock_offset_ms == sign * 2001);
  CHECK(t["n1"].view.clock_offset_ms == 0);

  t.all.erase("n3");
  t.run(1min);
  CHECK(t.unready() == names{"n2"});
  t["n2"].clock_error = 0s;
  t.run(3s);
  CHECK(t.unready().empty());
}

TEST_CASE("node health: no clock is wrong because reports are late, or by the word of one node") {
  three_nodes t;
  SECTION("late") { t.delay = 1min; }
  SECTION("one node") {
    t.all.erase("n3");
    t["n2"].clock_error = 1h;
  }
  t.run(10s);
  CHECK(t.unready().empty());
  CHECK(t["n1"].view.problems().size() == 3 - t.all.size());  // two nodes warn of the difference
}

TEST_CASE("node health: a clock that has just jumped is not confirmed") {
  three_nodes t;
  CHECK(t["n2"].view.confirms_time(to_ms(t.now)));
  CHECK_FALSE(t["n2"].view.confirms_time(to_ms(t.now + 6s)));
}

TEST_CASE("node health: the least degraded node that is ready serves") {
  three_nodes t;
  t["n1"].seen.stalled = t["n2"].seen.full = t["n3"].seen.damaged = 1;
  t.run(1s);
  CHECK(t.unready() == names{"n1", "n2"});
  CHECK(t["n1"].view.is_healthier("n3", "n2", 1));
  CHECK_FALSE(t["n1"].view.is_healthier("n3", "n2", 2));
  SECTION("the healthiest is drained") { t["n3"].seen.is_ready = false; }
  SECTION("its report is too old") { t.all.erase("n3"); }
  t.run(report_age_max);
  CHECK(t.unready() == names{"n1"});
}

TEST_CASE("node health: a shard moves only if that improves the balance") {
  node_health_view v{"n1", {{"n1", {.leads = 0b111}}, {"n2", {.leads = 0b11000}}, {"n3", {.leads = 0b100000}}}};
  CHECK(v.less_loaded({"n2", "n4"}).empty());
  CHECK(v.less_loaded({"n2", "n3"}) == "n3");
}

}  // namespace crema::cluster::node_health_test
