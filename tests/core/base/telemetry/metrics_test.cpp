#include "core/base/telemetry/metrics.hpp"

#include <catch2/catch.hpp>
#include <stdexcept>
#include <thread>
#include <vector>

namespace crema::telemetry::metrics_test {
namespace {

using Catch::Contains;

TEST_CASE("metrics: counters, gauges and histograms are exported as Prometheus text") {
  metrics m;
  m.make_counter("crema_test_total", "Things.", {{"kind", "a"}}).add(3);
  m.make_gauge("crema_test_depth", "Depth.").set(7.5);
  m.make_histogram("crema_test_seconds", "Time.", {0.1, 1}).observe(0.5);

  const auto text = m.text();
  CHECK_THAT(text, Contains("# TYPE crema_test_total counter"));
  CHECK_THAT(text, Contains("crema_test_total{kind=\"a\"} 3"));
  CHECK_THAT(text, Contains("crema_test_depth 7.5"));
  CHECK_THAT(text, Contains("crema_test_seconds_bucket{le=\"0.1\"} 0"));
  CHECK_THAT(text, Contains("crema_test_seconds_bucket{le=\"1\"} 1"));
  CHECK_THAT(text, Contains("crema_test_seconds_count 1"));
}

TEST_CASE("metrics: the same name and labels give the same series, another help text notwithstanding") {
  metrics m;
  m.make_counter("crema_same_total", "One.", {{"x", "1"}}).add();
  m.make_counter("crema_same_total", "Another.", {{"x", "1"}}).add();
  m.make_counter("crema_same_total", "One.", {{"x", "2"}}).add();
  const auto text = m.text();
  CHECK_THAT(text, Contains("crema_same_total{x=\"1\"} 2"));
  CHECK_THAT(text, Contains("crema_same_total{x=\"2\"} 1"));
  CHECK_THAT(text, !Contains("Another."));
}

TEST_CASE("metrics: a name that Prometheus does not allow, or of another kind, is a bug") {
  metrics m;
  CHECK_THROWS_AS(m.make_counter("not a name", ""), std::invalid_argument);
  m.make_counter("crema_kind", "");
  CHECK_THROWS_AS(m.make_gauge("crema_kind", ""), std::invalid_argument);
}

TEST_CASE("metrics: a refresh runs before each reading, may make handles, and not after its removal") {
  metrics m;
  int runs = 0;
  const int id = m.add_refresh([&] { m.make_gauge("crema_runs", "Runs.").set(++runs); });
  CHECK_THAT(m.text(), Contains("crema_runs 1"));
  CHECK_THAT(m.text(), Contains("crema_runs 2"));
  m.remove_refresh(id);
  CHECK_THAT(m.text(), Contains("crema_runs 2"));
}

TEST_CASE("metrics: a default-constructed handle counts nothing") {
  metrics m;
  auto c = m.make_counter("crema_reset_total", "");
  auto g = m.make_gauge("crema_reset_depth", "");
  auto h = m.make_histogram("crema_reset_seconds", "", {1});
  const auto before = m.text();
  c = {};
  g = {};
  h = {};
  c.add();
  g.set(1);
  h.observe(1);
  CHECK(m.text() == before);
}

TEST_CASE("metrics: many threads update handles while another reads") {
  metrics m;
  const auto c = m.make_counter("crema_many_total", "");
  const auto h = m.make_histogram("crema_many_seconds", "", latency_bounds());
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t)
    threads.emplace_back([&] {
      for (int i = 0; i < 1000; ++i) {
        c.add();
        h.observe(0.001);
      }
    });
  for (int i = 0; i < 10; ++i) CHECK_FALSE(m.text().empty());
  for (auto& t : threads) t.join();
  CHECK_THAT(m.text(), Contains("crema_many_total 4000"));
  CHECK_THAT(m.text(), Contains("crema_many_seconds_count 4000"));
}

TEST_CASE("metrics: a scoped gauge ends with its last handle, and begins again at 0") {
  metrics m;
  const auto of_shard = [&m](const char* shard) { return m.make_scoped_gauge("crema_state", "State.", {{"shard", shard}}); };
  auto first = of_shard("0"), second = of_shard("0");
  m.add_refresh([other = of_shard("1")] { other->set(7); });
  first->set(2);
  first.reset();
  CHECK_THAT(m.text(), Contains("crema_state{shard=\"0\"} 2"));
  second.reset();
  CHECK_THAT(m.text(), !Contains("shard=\"0\"") && Contains("crema_state{shard=\"1\"} 7"));
  first = of_shard("0");
  CHECK_THAT(m.text(), Contains("crema_state{shard=\"0\"} 0"));
}

}  // namespace
}  // namespace crema::telemetry::metrics_test
