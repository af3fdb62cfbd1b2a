// The conditions that follow from metrics, with synthetic readings.
#include "http/handlers/condition_monitor.hpp"

#include <catch2/catch.hpp>

#include "tests/http/fake_facade.hpp"

namespace crema::http::condition_monitor_test {

namespace {

struct watched {
  fake::facade facade;
  telemetry::metrics metrics;
  condition_monitor monitor{facade.system(), "", "n1", &metrics};
  const std::string context = facade.system().contexts.front().name;
  timestamp now{1'000'000};

  watched() { step(); }
  void answer(const char* status, int times, const char* route = "/cups") {
    metrics.make_counter("crema_http_requests_total", "", {{"route", route}, {"status", status}}).add(times);
  }
  /// Returns the types after five seconds.
  std::string step(const std::vector<condition>& found = {}) {
    now.ms += 5000;
    monitor.sample(metrics.read());
    std::string types;
    for (const auto& c : without_symptoms(monitor.complete(found, now))) types.append(types.empty() ? "" : " ").append(c.kind().name);
    return types;
  }
};

}  // namespace

TEST_CASE("condition monitor: requests fail if ten have failed within a minute, and more than one in twenty") {
  watched w;
  w.answer("503", 100, "/actuator/health");
  w.answer("401", 50);
  w.answer("500", 9);
  CHECK(w.step().empty());
  w.answer("503", 1);
  CHECK(w.step() == "RequestsFailing");
  SECTION("others succeed") { w.answer("201", 140); }
  SECTION("no other fails") {
    for (int i = 0; i < 2; ++i) CHECK(w.step() == "RequestsFailing");
  }
  CHECK(w.step().empty());
}

TEST_CASE("condition monitor: failures with a known cause are no condition, also after it has ended") {
  watched w;
  w.answer("503", 100);
  CHECK(w.step({{condition_type::microservice_down, "payment"}}) == "MicroserviceDown");
  w.answer("503", 100);
  for (int i = 0; i < 3; ++i) CHECK(w.step().empty());
  w.answer("500", 10);
  CHECK(w.step() == "RequestsFailing");
}

TEST_CASE("condition monitor: a counter that has risen is a condition for five minutes") {
  using std::make_tuple;
  const auto [metric, of, tolerated, type] = GENERATE(table<std::string, telemetry::labels, int, std::string>(
      {make_tuple("crema_restarts_total", telemetry::labels{{"context", "cup"}}, 5, "ContextRestarting"),
       make_tuple("crema_webhooks_total", telemetry::labels{{"service", "bank"}, {"result", "unreadable"}}, 0, "WebhooksUnreadable"),
       make_tuple("crema_cluster_rebuilds_total", telemetry::labels{{"shard", "2"}}, 0, "ReplicaRebuilt")}));
  watched w;
  w.metrics.make_counter("crema_webhooks_total", "", {{"service", "bank"}, {"result", "rejected"}}).add(100);
  const auto counter = w.metrics.make_counter(metric, "", of);
  counter.add(tolerated);
  CHECK(w.step().empty());
  counter.add();
  for (int i = 0; i < 59; ++i) REQUIRE(w.step() == type);
  w.step();
  CHECK(w.step().empty());
}

TEST_CASE("condition monitor: room, syncs and names") {
  watched w;
  const auto set = [&](const char* name, double value) { w.metrics.make_gauge(name, "").set(value); };
  set("crema_disk_free_bytes", 1U << 30U);
  set("crema_disk_data_file_bytes", 800);
  set("crema_disk_data_file_limit_bytes", 1000);
  const auto syncs = w.metrics.make_histogram("crema_disk_sync_seconds", "", telemetry::latency_bounds());
  for (int i = 0; i < 9; ++i) syncs.observe(0.2);
  CHECK(w.step().empty());
  std::string expected = "DiskFilling";
  SECTION("the disk") { set("crema_disk_free_bytes", (1U << 30U) - 1); }
  SECTION("the data file") { set("crema_disk_data_file_bytes", 801); }
  SECTION("a tenth slow sync") {
    syncs.observe(0.2);
    expected = "DiskSlow";
  }
  SECTION("a second node") {
    set("crema_cluster_duplicate_names", 1);
    expected = "DuplicateName";
  }
  CHECK(w.step() == expected);
}

TEST_CASE("condition monitor: an outbox that has grown for five minutes is a condition, unless its receiver is stopped") {
  watched w;
  const auto depth = w.metrics.make_gauge("crema_outbox_depth", "", {{"context", w.context}});
  for (int i = 0; i < 70; ++i) {
    depth.set(500 + 100 * (i % 2));
    if (i > 60) CHECK(w.step().empty());
    if (i <= 60) w.step();
  }
  for (int i = 0; i < 25; ++i) {
    depth.add(200);
    w.step();
  }
  CHECK(w.step() == "OutboxGrowing");
  CHECK(w.step({{condition_type::context_stopped, w.context}}) == "ContextStopped");
}

TEST_CASE("condition monitor: a condition has a series while it lasts, with the time at which it began") {
  watched w;
  const std::vector<condition> down{{condition_type::microservice_down, "drink"}};
  w.step(down);
  w.step(down);
  CHECK_THAT(w.metrics.text(),
             Catch::Contains(R"({severity="critical",subject="drink",summary="drink is down",type="MicroserviceDown"} 1010)"));
  w.step();
  CHECK_THAT(w.metrics.text(), !Catch::Contains("drink"));
}

TEST_CASE("condition monitor: a symptom has no series while another node reports its cause") {
  watched w;
  const auto receive = w.monitor.receiver_of_others();
  w.answer("503", 100);
  receive({{condition_type::circuit_open, "payment"}});
  w.step();
  CHECK_THAT(w.metrics.text(), !Catch::Contains("RequestsFailing") && !Catch::Contains("CircuitOpen"));
  receive({});
  w.step();
  CHECK_THAT(w.metrics.text(), Catch::Contains("RequestsFailing"));
}

TEST_CASE("condition monitor: the series of a cause has the severity of its symptom at another node") {
  watched w;
  w.monitor.receiver_of_others()(
      {{.type = condition_type::invariant_violated, .subject = "cups", .causes = {{condition_type::context_stopped}}}});
  w.step({{condition_type::context_stopped, "cup"}});
  CHECK_THAT(w.metrics.text(), Catch::Contains(R"({severity="critical",subject="cup",)") && !Catch::Contains("InvariantViolated"));
}

}  // namespace crema::http::condition_monitor_test
