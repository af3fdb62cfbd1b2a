#include "http/access/budget_pool.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "http/access/budget_report.hpp"
#include "http/access/scope.hpp"
#include "http/message/forwarded.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::http::budget_pool_test {

namespace {

using numbers = std::vector<int>;

struct small_pool {
  std::map<int, budget_pool::holder> connections;
  budget_pool pool{budget_settings{.connections = 6, .buffer_bytes = 1000, .processor_ms_per_s = 100, .writes_per_minute = 120}};
  numbers evicted;

  void hold(int connection, std::uint64_t client, std::size_t bytes = 0) {
    const auto note = [this, connection](budget) { evicted.push_back(connection); };
    pool.hold(connections.try_emplace(connection, note).first->second, client, bytes, 0);
  }
  int write_all(std::uint64_t client, std::int64_t now_ms) {
    int n = 0;
    while (pool.try_spend(client, budget::writes, 1, now_ms)) ++n;
    return n;
  }
};

}  // namespace

TEST_CASE("budgets: above half of the connections, a client loses its least recently used one") {
  small_pool p;
  for (const int connection : {1, 2, 3, 1}) p.hold(connection, 7);
  CHECK(p.evicted.empty());
  CHECK_FALSE(p.pool.may_connect(7));
  p.hold(4, 7);
  CHECK(p.evicted == numbers{2});
  CHECK_FALSE(p.pool.contains(p.connections.at(2)));
  p.pool.remove(p.connections.at(3));
  CHECK(p.pool.may_connect(7));
}

TEST_CASE("budgets: a full pool takes a connection from the client with the most, and then the oldest") {
  small_pool p;
  for (const int connection : {10, 20, 21, 30, 31, 32}) p.hold(connection, static_cast<std::uint64_t>(connection / 10));
  CHECK(p.pool.may_connect(1));
  CHECK_FALSE(p.pool.may_connect(2));
  for (const int connection : {40, 50, 60, 70}) p.hold(connection, static_cast<std::uint64_t>(connection / 10));
  CHECK(p.evicted == numbers{30, 20, 31, 10});
}

TEST_CASE("budgets: too many bytes cost the client with the most its largest connection") {
  small_pool p;
  p.hold(1, 7, 100);
  p.hold(2, 7, 400);
  p.hold(3, 8, 450);
  p.hold(4, 9, 50);
  CHECK(p.evicted.empty());
  p.hold(4, 9, 51);
  CHECK(p.evicted == numbers{2});
  p.hold(5, 8, 51);
  CHECK(p.evicted == numbers{2, 3});
}

TEST_CASE("budgets: one client gets half of the burst and half of the rate") {
  small_pool p;
  CHECK(p.write_all(7, 0) == 60);
  CHECK(p.write_all(7, 5000) == 5);
  p.pool.charge(7, budget::writes, -1, 5000);
  CHECK(p.write_all(7, 5000) == 1);
  CHECK(p.write_all(7, 3'600'000) == 60);
}

TEST_CASE("budgets: fifty greedy clients share the rate, and a modest one is never refused") {
  small_pool p;
  int in_second_hour = 0;
  for (std::int64_t s = 0; s < 7200; s += 10) {
    for (std::uint64_t client = 1; client <= 50; ++client) in_second_hour += p.write_all(client, s * 1000) * (s >= 3600 ? 1 : 0);
    if (s % 30 == 0) REQUIRE(p.pool.try_spend(99, budget::writes, 1, s * 1000));
  }
  CHECK(in_second_hour <= 120 * 60);
  CHECK(in_second_hour > 110 * 60);
}

TEST_CASE("budgets: for an hour, an address that staff use keeps its share and its connections among any number of others") {
  small_pool p;
  for (std::uint64_t client = 100; client < 2000; ++client) p.write_all(client, 0);
  p.pool.mark_on_site(7, 0);
  for (const int connection : {1, 2, 3}) p.hold(connection, 7);
  for (const int connection : {100, 101, 102, 103}) p.hold(connection, static_cast<std::uint64_t>(connection));
  CHECK(p.evicted == numbers{100});
  CHECK(p.write_all(7, 0) == 60);
  CHECK(p.write_all(7, 5000) == 5);
  p.write_all(8, 3'600'000);
  CHECK_FALSE(p.pool.is_on_site(7));
}

TEST_CASE("budgets: a cost beyond the share is repaid first, up to one whole burst") {
  small_pool p;
  p.pool.charge(7, budget::processor_ms, 1e6, 0);
  CHECK(p.pool.try_spend(8, budget::processor_ms, 0, 0));
  CHECK_FALSE(p.pool.try_spend(7, budget::processor_ms, 0, 9000));
  CHECK(p.pool.try_spend(7, budget::processor_ms, 0, 10'000));
}

TEST_CASE("budgets: clients beyond the table share one account, until debts are repaid") {
  small_pool p;
  for (const std::int64_t now_ms : {0, 3'600'000}) {
    std::size_t allowed = 0;
    for (std::int64_t client = now_ms + 1; client <= now_ms + 5000; ++client)
      if (p.pool.try_spend(static_cast<std::uint64_t>(client), budget::writes, 1, now_ms)) ++allowed;
    CHECK(allowed == 6 + budget_pool::spare_accounts + 1);
  }
}

TEST_CASE("budgets: an IPv6 /64 is one address") {
  CHECK(client_at("2001:db8::1") == client_at("2001:db8::2"));
  CHECK(client_at("2001:db8::1") != client_at("2001:db8:0:1::1"));
  CHECK(client_at("::ffff:10.0.0.1") == client_at("10.0.0.1"));
  CHECK(client_at("10.0.0.1") != client_at("10.0.0.2"));
}

TEST_CASE("budgets: a role with a grant for its own rows is not staff") {
  fake::facade f;
  f.declared.contexts[0].resource->grants = {{"clerk", std::nullopt, {"read"}},
                                             {"buyer", std::nullopt, {"read"}},
                                             {"buyer", 0, {"create"}},
                                             {"anonymous", std::nullopt, {"read"}}};
  CHECK(staff_roles_of(f.declared) == std::vector<std::string>{"clerk"});
}

TEST_CASE("budgets: health shows an exceeded budget for a while") {
  telemetry::metrics metrics;
  budget_report report(metrics);
  CHECK(report.health(0).is_null());
  report.note(budget::writes, "192.0.2.1", 0);
  CHECK(report.health(budget_report::shown_ms - 1).dump() == R"({"details":{"writesPerMinute":"192.0.2.1"},"status":"DEGRADED"})");
  CHECK(report.health(budget_report::shown_ms).is_null());
}

}  // namespace crema::http::budget_pool_test
