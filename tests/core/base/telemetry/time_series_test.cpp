// The time series of the last hour, with synthetic readings and times.
#include "core/base/telemetry/time_series.hpp"

#include <catch2/catch.hpp>
#include <cmath>

namespace crema::telemetry::time_series_test {
namespace {

using series_id = time_series::series_id;

struct kept {
  metrics m;
  time_series h;
  std::int64_t at_ms = 0;
  process_usage process;

  explicit kept(std::string system = {}) : h(std::move(system)) {}
  void take(std::int64_t after_ms = 5000) {
    at_ms += after_ms;
    h.add(m.read(), process, {1'000'000 + at_ms, at_ms});
  }
  void answer(const std::string& route, const std::string& status, double seconds, int times = 1) {
    m.make_counter("crema_http_requests_total", "", {{"route", route}, {"method", "GET"}, {"status", status}}).add(times);
    for (int i = 0; i < times; ++i)
      m.make_histogram("crema_http_request_seconds", "", latency_bounds(), {{"route", route}}).observe(seconds);
  }
  double last(series_id f) const { return h.last(1).points.at(0)[static_cast<std::size_t>(f)]; }
};

TEST_CASE("time series: rates are per second, between one point and the next") {
  kept k;
  k.answer("/orders", "201", 0.001, 1000);
  k.take();
  CHECK(std::isnan(k.last(series_id::requests)));  // the first reading has no interval
  k.answer("/orders", "201", 0.003, 40);
  k.answer("/orders/{id}", "500", 0.2, 10);
  k.m.make_counter("crema_journal_events_total", "").add(100);
  k.process = {50e6, 2.5};
  k.m.make_histogram("crema_journal_commit_seconds", "", latency_bounds()).observe(0.004);
  k.m.make_counter("crema_restarts_total", "", {{"context", "a"}}).add(5);
  k.m.make_counter("crema_restarts_total", "", {{"context", "b"}}).add(10);
  k.take();
  CHECK(k.last(series_id::requests) == 10);
  CHECK(k.last(series_id::failures) == 2);
  CHECK(k.last(series_id::events) == 20);
  CHECK(k.last(series_id::restarts) == 3);
  CHECK(k.last(series_id::memory_mb) == 50);
  CHECK(k.last(series_id::cpu_percent) == 50);
  CHECK(k.last(series_id::commit_ms) == Approx(4));
  CHECK(k.last(series_id::p50_ms) > 2.5);
  CHECK(k.last(series_id::p50_ms) < 5);
  CHECK(k.last(series_id::p99_ms) > 100);
  CHECK(k.last(series_id::p99_ms) <= 250);
  k.take(10000);  // no requests, so no latency
  CHECK(k.last(series_id::requests) == 0);
  CHECK(std::isnan(k.last(series_id::p50_ms)));
  CHECK(std::isnan(k.last(series_id::commit_ms)));
}

TEST_CASE("time series: event streams, management requests and pages do not count as customer requests") {
  kept k;
  k.take();
  for (const auto* route : {"/events", "/orders/{id}/events", "/actuator/health", "/ui/{file}", "unmatched"}) k.answer(route, "200", 60, 5);
  k.take();
  CHECK(k.last(series_id::requests) == 0);
  CHECK(std::isnan(k.last(series_id::p99_ms)));
}

TEST_CASE("time series: each system has its own series") {
  kept k("hotel");
  k.take();
  k.answer("/hotel/books", "201", 0.001, 5);
  k.answer("/hotels/books", "201", 0.001, 50);
  k.answer("/cafeteria/orders", "201", 0.001, 50);
  k.m.make_gauge("crema_active_aggregates", "", {{"system", "hotel"}}).set(7);
  k.m.make_gauge("crema_active_aggregates", "", {{"system", "cafeteria"}}).set(70);
  k.take();
  CHECK(k.last(series_id::requests) == 1);
  CHECK(k.last(series_id::active) == 7);
}

TEST_CASE("time series: the backlog includes mailboxes and the journal's queue, summed over a node's shards") {
  kept k;
  k.m.make_gauge("crema_mailbox_depth", "", {{"context", "a"}}).set(3);
  k.m.make_gauge("crema_mailbox_depth", "", {{"context", "b"}}).set(4);
  k.m.make_gauge("crema_journal_queue", "").set(5);
  k.take();
  for (const int shard : {1, 2}) {
    const labels of{{"shard", std::to_string(shard)}};
    k.m.make_gauge("crema_active_aggregates", "", of).set(9);
    k.m.make_histogram("crema_journal_commit_seconds", "", latency_bounds(), of).observe(shard);
  }
  k.m.make_gauge("crema_cluster_leads", "", {{"shard", "0"}}).set(0);
  k.take();
  CHECK(k.last(series_id::queue) == 12);
  CHECK(k.last(series_id::active) == 18);
  CHECK(k.last(series_id::commit_ms) == 1500);
}

TEST_CASE("time series: messages in the outbox wait too, and count once while they are delivered") {
  kept k;
  k.m.make_gauge("crema_outbox_depth", "", {{"context", "a"}}).set(76);
  k.m.make_gauge("crema_mailbox_depth", "", {{"context", "a"}}).set(6);
  k.take();
  CHECK(k.last(series_id::queue) == 76);
}

TEST_CASE("time series: those of several nodes add up from their last points, and the longest duration counts") {
  kept older, newer;
  for (auto* const k : {&older, &older, &older, &newer, &newer}) {
    k->answer("/orders", "201", k == &older ? 0.001 : 2, 10);
    k->take();
  }
  auto all = newer.h.last(9);
  all.add(older.h.last(9));
  const auto requests = static_cast<std::size_t>(series_id::requests);
  REQUIRE(all.points.size() == 3);
  CHECK((std::isnan(all.points[0][requests]) && all.points[1][requests] == 2 && all.points[2][requests] == 4));
  CHECK(all.points[2][static_cast<std::size_t>(series_id::p99_ms)] == newer.last(series_id::p99_ms));
}

TEST_CASE("time series: a series covers one hour, and missed intervals have no value") {
  kept k;
  k.take();
  k.take(5100);
  CHECK(k.h.last(time_series::points_max).points.size() == 2);
  k.take(15000);
  const auto shown = k.h.last(time_series::points_max);
  REQUIRE(shown.points.size() == 5);
  CHECK(shown.to_ms == 1'000'000 + k.at_ms);
  const auto memory = static_cast<std::size_t>(series_id::memory_mb);
  CHECK(std::isnan(shown.points[2][memory]));
  CHECK(std::isnan(shown.points[3][memory]));
  CHECK(shown.points[4][memory] == 0);
  CHECK(k.h.last(3).points.size() == 3);
  for (std::size_t i = 0; i < time_series::points_max; ++i) k.take();
  CHECK(k.h.last(time_series::points_max + 1).points.size() == time_series::points_max);
  k.take(3'600'000 * 24);
  CHECK(k.h.last(time_series::points_max).points.size() == time_series::points_max);
}

}  // namespace
}  // namespace crema::telemetry::time_series_test
