// A gate on the commits and network writes that an order causes when orders come one at a time (ADR 151 lists what each is for).
#include <catch2/catch.hpp>

#include "cluster/health/node_health_report.hpp"
#include "core/declaration/microservices.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim::order_cost_test {

namespace {

// A message takes one moment, which is a millisecond for the actors.
constexpr std::uint64_t moments_between_orders = 150, orders = 20;

struct cost {
  double commits = 0, writes = 0;
};

simulated_cluster::plan cafeteria(std::size_t nodes, shard_id shards, bool is_split = false) {
  auto system = workload_of("cafeteria").declare();
  simulated_cluster::plan p{.actors_moment = std::chrono::milliseconds(1), .journals_linger = true};
  if (is_split) {
    split_into_microservices(system, {});
    for (const auto& contexts : system.microservices) p.microservices.push_back(system.contexts[contexts.front()].stored_name);
    p.microservices.emplace_back();  // the gateway
  }
  p.nodes = is_split ? p.microservices.size() : nodes;
  p.shards = total_shards(system, shards);
  for (const auto& setting : system.settings) p.actors.system[setting.name] = setting.default_value;
  p.actors.partitions = 1;
  p.system = std::make_shared<const system_declaration>(std::move(system));
  return p;
}

class shop {
 public:
  explicit shop(const simulated_cluster::plan& p) : cluster_(p, found_) {
    cluster_.calm();
    for (int left = 100; !cluster_.why_not_converged().empty(); live(moments_between_orders)) REQUIRE(--left > 0);
    (void)cost_per_interval(true);  // the first use of each connection and shard costs more
    for (int second = 0; second < 70; ++second, live(10)) cluster_.skip(std::chrono::seconds(1));  // until the last checkpoint
  }
  ~shop() { CHECK(found_.all() == std::vector<std::string>{}); }

  cost cost_of_order() {
    const auto idle = cost_per_interval(false), busy = cost_per_interval(true);
    CHECK(idle.commits == 0);
    return {busy.commits - idle.commits, busy.writes - idle.writes};
  }
  cost cost_per_interval(bool with_order) {
    const auto before = total();
    for (std::uint64_t i = 0; i < orders; ++i) {
      const auto x = with_order ? send_order() : nullptr;
      live(moments_between_orders);
      if (x) REQUIRE(x->answer.value().status == 201);
    }
    const auto after = total();
    return {(after.commits - before.commits) / orders, (after.writes - before.writes) / orders};
  }

 private:
  exchange_ptr send_order() {
    const auto body = R"({"productName":"coffee","qty":1,"amt":10,"phoneNumber":"010)" + std::to_string(10'000'000 + ++customers_) + "\"}";
    return cluster_.machines().back().http->send(
        "POST /orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) +
        "\r\n\r\n" + body);
  }
  void live(std::uint64_t moments) {
    constexpr std::uint64_t commit_one_in = 1000;  // actors are faster than disks
    for (; moments > 0; --moments, cluster_.run_briefly())
      while (cluster_.take_step(random_, commit_one_in)) {}
  }
  cost total() {
    cost all;
    for (const auto& m : cluster_.machines())
      for (const auto& r : m.metrics->read())
        if (r.name == "crema_journal_commit_seconds") all.commits += static_cast<double>(r.count);
    all.writes = static_cast<double>(cluster_.peer_connections().writes());
    return all;
  }

  violations found_;
  testing::rng random_{1};
  std::uint64_t customers_ = 0;
  simulated_cluster cluster_;
};

}  // namespace

TEST_CASE("order cost: on three nodes, it does not depend on the number of shards") {
  const auto shards = GENERATE(shard_id{1}, shard_id{24});
  const auto order = shop(cafeteria(3, shards)).cost_of_order();
  CAPTURE(shards);
  CHECK(order.commits <= 2);
  CHECK(order.writes <= (shards == 1 ? 10.5 : 13.5));  // with 24 shards, schedules differ from 12.5 to 13.3
}

TEST_CASE("order cost: as five microservices and a gateway") {
  const auto order = shop(cafeteria(0, 1, true)).cost_of_order();
  // Two in each participant, one for the order and one for the drink. The participants' steps are deferred, so the customer center gets the
  // order's events at three different times.
  CHECK(order.commits <= 9);
  CHECK(order.writes <= 43.5);
}

TEST_CASE("order cost: idle nodes commit nothing, and send one heartbeat to each other, however many shards they have") {
  const auto idle = shop(cafeteria(3, 24)).cost_per_interval(false);
  CHECK(idle.commits == 0);
  const auto heartbeats = 3 * 2 * (moment * moments_between_orders / cluster::heartbeat_interval);
  CHECK(idle.writes <= 1.1 * static_cast<double>(heartbeats));  // replicas also compare their states
}

}  // namespace crema::sim::order_cost_test
