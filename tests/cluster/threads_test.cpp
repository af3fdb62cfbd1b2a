// Real nodes in one process, with threads, sockets, disks and actors. The sanitizers run these tests.
#include <array>
#include <atomic>
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <thread>

#include "actors/execution/actor_threads.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "cluster/node/node.hpp"
#include "cluster/node/system_environment.hpp"
#include "core/reports/health_report.hpp"
#include "tests/cluster/small_store.hpp"
#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::threads_test {

namespace {

class silent_sink final : public notification_sink {
 public:
  void deliver(outgoing_notification, std::function<void(delivery_report)> done) override { done({call_result::kind::succeeded}); }
};

struct running_node {
  running_node(const system_declaration& system, std::size_t index, const std::vector<std::string>& join, const std::filesystem::path& root)
      : threads(std::make_shared<actors::actor_threads>(system, 2, 2)) {
    node_dependencies p;
    p.env = env;
    p.cluster = {.node = "n" + std::to_string(index + 1), .shards = 2, .replicas = 3, .join = join, .peer_connections = in_plain_text()};
    p.cluster.peer_connections.listen = join[index];
    p.directory = root / p.cluster.node;
    p.store = testing::small_store();
    p.store.filter_bytes = p.store.log.flush_bytes = p.store.log.log.segment_bytes = 1U << 16U;
    p.runtime.partitions = 1;
    p.shard = {.system = &system, .time = &time, .metrics = &metrics, .traces = &traces, .sink = std::make_shared<silent_sink>()};
    p.shard.on_failure = [](const std::string& why) { FAIL(why); };
    p.shard.threads = threads;
    runs = std::make_unique<node>(p);
    runs->start();
  }

  const std::shared_ptr<actors::actor_threads> threads;
  const std::shared_ptr<environment> env = make_system_environment(threads->journals);
  actors::system_clock time;
  telemetry::metrics metrics;
  telemetry::trace_ring traces{telemetry::trace_settings{}};
  std::unique_ptr<node> runs;
};

// A sanitizer on a busy machine takes long.
bool at_last(const auto& holds) { return eventually(holds) || eventually(holds) || eventually(holds); }

}  // namespace

TEST_CASE("threads: a loop steps when it is woken and when it is due, and never after its stop") {
  const auto env = make_system_environment();
  std::atomic<int> steps{0};
  const auto loop = env->make_loop(loop_kind::replica, [&] { return ++steps < 3 ? env->now() + 1ms : event_loop::when_woken; });
  loop->wake();
  REQUIRE(eventually([&] { return steps == 3; }));
  loop->wake();
  REQUIRE(eventually([&] { return steps == 4; }));
  loop->stop();
  loop->wake();
  loop->stop();
  CHECK(steps == 4);
}

TEST_CASE(
    "threads: given orders and readers during a leadership transfer, a cut connection, a backup, a restart and a move, then no order is "
    "lost") {
  const auto system = cafeteria::cafeteria();
  const collection_ref orders{false, system.context_named("order").index};
  const scratch_directory root;
  std::array<std::optional<running_node>, 4> nodes;
  std::vector<std::string> join;
  for (const auto& free_port : std::array<raw_listener, 4>()) join.push_back(free_port.address);
  for (std::size_t n = 0; n < nodes.size(); ++n) nodes[n].emplace(system, n, join, root.path);
  const auto facade = [&](std::size_t n) -> system_facade& { return nodes[n]->runs->facade(); };
  const auto host = [&](std::size_t n, shard_id shard) -> shard_host& { return nodes[n]->runs->host(shard); };
  auto& env = *nodes[0]->env;
  const auto succeeds = [&](const auto& start) {
    return at_last([&] { return !wait_for_value<std::optional<rejection>>(env, patience, start).value(); });
  };
  REQUIRE(at_last([&] { return facade(0).ready() && facade(3).ready() && host(0, 0).leads() && host(1, 1).leads(); }));

  std::atomic<std::uint64_t> sent{0}, granted{0};
  const auto customer = [&](const std::stop_token& stop, system_facade& at) {
    while (!stop.stop_requested()) {
      command_request r;
      r.context = orders.index;
      r.command = value::of(cafeteria::place_order{"0" + std::to_string(++sent), "coffee", 1, 10});
      const auto answer = wait_for_value<command_response>(env, patience, [&](auto done) { at.ask(r, done); });
      if (answer && !answer->rejected) ++granted;
      (void)wait_for_value<std::optional<rejection>>(env, patience, [&](auto go) { at.await_linearizable(go); });
      try {
        (void)at.list(orders, {});
        (void)at.health();
        (void)at.metrics();
      } catch (const query_rejected&) {}  // during an election
    }
  };
  const auto orders_continue = [&] { return at_last([&, before = granted.load()] { return granted >= before + 10; }); };
  {
    const std::jthread first(customer, std::ref(facade(0))), second(customer, std::ref(facade(3)));
    CHECK(orders_continue());
    CHECK(succeeds([&](auto done) { host(0, 0).change_node("n3", node_change::lead, done); }));
    CHECK(orders_continue());

    host(0, 0).inject_connection_fault("n2", {true});
    CHECK(at_last([&] { return host(0, 1).view().relays.contains("n2"); }));
    CHECK(orders_continue());
    host(0, 0).inject_connection_fault("n2", {});

    CHECK(succeeds([&](auto done) { facade(3).backup({root.path / "backup"}, done); }));
    nodes[1].emplace(system, 1, join, root.path);
    CHECK(succeeds([&](auto done) { host(2, 0).change_node("n3", node_change::drain, done); }));  // it still leads
    CHECK(at_last([&] { return host(3, 0).has_replica() && !host(2, 0).has_replica(); }));
    CHECK(orders_continue());
  }
  REQUIRE(succeeds([&](auto go) { facade(1).await_linearizable(go); }));
  const auto listed = facade(1).list(orders, {});
  REQUIRE(listed);
  CHECK(listed->total >= granted);
  CHECK(listed->total <= sent);
}

}  // namespace crema::cluster::threads_test
