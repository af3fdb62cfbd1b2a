#include "http/access/fair_shares.hpp"

#include <catch2/catch.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "core/reports/health_report.hpp"
#include "http/access/quota_report.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http::fair_shares_test {

namespace {

using numbers = std::vector<int>;
using queue = fair_shares::queue;

constexpr std::size_t unit = 16384;
const auto guest = client_at("198.51.100.7"), flooder = client_at("192.0.2.1"), kim = user_named("kim");

client_id in_one_site(int n) { return client_at("2001:db8:1:" + std::to_string(n) + "::1"); }

struct small_node {
  std::map<int, fair_shares::holder> connections;
  int ticks_begun = 0;
  fair_shares shares{{.connections = 6, .memory_bytes = 10 * unit, .writes_per_minute = 60, .heavy_cores = 0.2}, [this] { ++ticks_begun; }};
  std::int64_t now_ms = 1000;
  numbers evicted, served;
  std::map<int, std::int64_t> rejected;

  fair_shares::holder& connection(int n) {
    return connections.try_emplace(n, [this, n](quota) { evicted.push_back(n); }).first->second;
  }
  void hold(int n, const client_id& client, std::size_t units = 0) { shares.hold(connection(n), client, units * unit, now_ms); }
  void ask(int n, const client_id& client, const fair_shares::turn& t = {.wait_ms = 5000}) {
    if (shares.try_enter(connection(n), client, t, now_ms)) return served.push_back(n);
    shares.enter(connection(n), client, t, now_ms,
                 [this, n](fair_shares::retry_delay r) { r ? void(rejected[n] = *r) : served.push_back(n); });
  }
  bool writes(const client_id& client) { return !shares.spend(client, quota::writes, now_ms); }
  int write_all(const client_id& client) {
    int n = 0;
    while (writes(client)) ++n;
    return n;
  }
};

}  // namespace

TEST_CASE("fair shares: one client may have all connections, and loses the least recently used one to another") {
  small_node n;
  for (int i = 1; i <= 6; ++i) n.hold(i, flooder);
  n.hold(1, flooder);
  CHECK(n.evicted.empty());
  CHECK(n.shares.scarce_quota(flooder, 0) == quota::connections);
  CHECK_FALSE(n.shares.scarce_quota(guest, 0));
  n.hold(7, guest);
  CHECK(n.evicted == numbers{2});
}

TEST_CASE("fair shares: the addresses of one network displace only each other, and among equals the oldest goes") {
  small_node n;
  n.hold(1, guest);
  n.hold(2, guest);
  for (int i = 3; i <= 8; ++i) n.hold(i, in_one_site(i));
  CHECK(n.evicted == numbers{3, 4});
}

TEST_CASE("fair shares: without memory, the heaviest client loses its largest connection, unless staff use its address") {
  small_node n;
  const bool is_on_site = GENERATE(false, true);
  if (is_on_site) n.shares.note_staff(flooder, n.now_ms);
  n.hold(1, flooder, 2);
  n.hold(2, flooder, 5);
  n.hold(3, guest, 3);
  CHECK(n.evicted.empty());
  n.hold(4, guest, 1);
  CHECK(n.evicted == numbers{is_on_site ? 3 : 2});
  CHECK_FALSE(n.shares.contains(n.connection(n.evicted.front())));
}

TEST_CASE("fair shares: a free seat goes to the client that has used least, and to its continued work first") {
  small_node n;
  n.shares.charge(flooder, 20, n.now_ms);
  for (int i = 1; i <= 4; ++i) n.ask(i, flooder, {queue::queries, 1, 5000});
  n.ask(5, flooder, {queue::queries});
  n.ask(6, guest, {queue::queries, 1, 5000});
  n.shares.remove(n.connection(3), n.now_ms);
  for (int i = 0; i < 4; ++i) n.shares.leave_queries(n.now_ms);
  CHECK(n.served == numbers{1, 2, 6, 5, 4});
  CHECK(n.ticks_begun == 1);
  CHECK_FALSE(n.shares.tick(n.now_ms));
}

TEST_CASE("fair shares: requests that wait for a slow context give up their seats") {
  small_node n;
  constexpr int seats = fair_shares::seats.front();
  for (int i = 1; i <= seats + 2; ++i) n.ask(i, kim);
  CHECK(n.served.size() == seats);
  n.shares.leave_requests(n.connection(1), n.now_ms);
  n.shares.tick(n.now_ms + fair_shares::seat_ms);
  CHECK(n.served.size() == seats + 1);
  n.shares.tick(n.now_ms + 2 * fair_shares::seat_ms);
  CHECK(n.served.size() == seats + 2);
}

TEST_CASE("fair shares: only heavy clients are paced, and only while staff are present") {
  small_node n;
  n.shares.charge(flooder, 1000, n.now_ms);
  n.ask(1, flooder);
  n.shares.note_staff(std::nullopt, n.now_ms);
  n.shares.charge(flooder, 23, n.now_ms);
  n.ask(2, flooder);
  n.ask(3, guest);
  n.shares.tick(n.now_ms + 90);
  CHECK(n.served == numbers{1, 3});
  n.shares.tick(n.now_ms + 110);
  CHECK(n.served == numbers{1, 3, 2});
}

TEST_CASE("fair shares: a turn is rejected at its time limit, until its client is light again") {
  small_node n;
  n.shares.charge(flooder, 1000, n.now_ms);
  for (int i = 1; i <= 3; ++i) n.ask(i, flooder, {queue::queries, 1, 5000});
  n.shares.tick(n.now_ms + 4999);
  CHECK(n.rejected.empty());
  n.shares.tick(n.now_ms += 5000);
  n.shares.tick(n.now_ms + n.rejected.at(3) - 2000);
  CHECK(n.shares.is_heavy(flooder));
  n.shares.tick(n.now_ms + n.rejected.at(3));
  CHECK_FALSE(n.shares.is_heavy(flooder));
}

TEST_CASE("fair shares: one client may write up to the ceiling, and is told when it may again") {
  small_node n;
  CHECK(n.write_all(flooder) == 60);
  CHECK(n.write_all(guest) == 30);
  const auto wait_ms = n.shares.spend(flooder, quota::writes, n.now_ms).value();
  n.now_ms += wait_ms / 2;
  CHECK_FALSE(n.writes(flooder));
  n.now_ms += wait_ms - wait_ms / 2;
  CHECK(n.writes(flooder));
}

TEST_CASE("fair shares: a network with ever new addresses stays near the ceiling, and a guest elsewhere writes") {
  small_node n;
  int written = 0;
  for (int i = 0; i < 9000; ++i, n.now_ms += 20) {
    written += n.writes(in_one_site(i)) ? 1 : 0;
    if (i % 500 == 0) CHECK(n.writes(guest));
  }
  CHECK(written >= 3 * 60);
  CHECK(written <= 6 * 60);
}

TEST_CASE("fair shares: beyond the limit of accounts, new clients count as one, and still write") {
  small_node n;
  for (std::size_t i = 0; i < fair_shares::accounts_max; ++i) n.shares.charge(user_named(std::to_string(i)), 1, n.now_ms);
  CHECK(n.write_all(user_named("new")) == 60);
  CHECK_FALSE(n.writes(user_named("newer")));
  CHECK(n.writes(guest));
  n.now_ms += 30'000;
  CHECK(n.writes(user_named("newer")));
}

TEST_CASE("fair shares: an IPv6 /64 is one address") {
  CHECK(client_at("2001:db8::1") == client_at("2001:db8::2"));
  CHECK(client_at("2001:db8::1") != client_at("2001:db8:0:1::1"));
  CHECK(client_at("::ffff:10.0.0.1") == client_at("10.0.0.1"));
  CHECK(client_at("10.0.0.1") != client_at("10.0.0.2"));
}

TEST_CASE("client addresses: a proxy may add the port, and a log keeps only the network") {
  request r;
  r.trusted_peer = true;
  const auto [sent, address, network] = GENERATE(table<const char*, std::string, std::string>(
      {{"203.0.113.9:50123", "203.0.113.9", "203.0.113.0"}, {"[2001:db8:1:2::9]:443", "2001:db8:1:2::9", "2001:db8:1::"}}));
  r.x_forwarded_for = sent;
  CHECK(client_address(r, address_list({})) == address);
  CHECK(anonymized(address) == network);
}

TEST_CASE("quotas: health shows an exceeded quota for a while") {
  telemetry::metrics metrics;
  quota_report report(metrics);
  const auto health_at = [&](std::int64_t now_ms) {
    health_report shown;
    report.add_health(shown, now_ms);
    return shown.components();
  };
  CHECK(health_at(0).empty());
  report.note(quota::writes, "192.0.2.1", 0);
  report.note_untrusted_proxy("10.0.0.1", 0);
  const auto quotas = health_at(quota_report::shown_ms - 1).at("quotas");
  CHECK(quotas.at("details").at("writesPerMinute") == "192.0.2.1");
  CHECK((quotas.at("problems").size() == 2 && quotas.at("status") == "UP"));  // anybody can cause both
  CHECK(health_at(quota_report::shown_ms).empty());
}

}  // namespace crema::http::fair_shares_test
