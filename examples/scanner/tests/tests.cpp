#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <set>

#include <crema/testing.hpp>
#include "actors.hpp"

using namespace crema::testing;
using namespace warehouse;

// CAF's own test scheduler runs the plain actors in this thread, too.
void a_scan_is_booked_once_and_gets_a_label() {
  caf::actor_system_config config;
  config.set("scheduler.policy", caf::atom("testing"));
  caf::actor_system actors(config);
  auto& scheduler = dynamic_cast<caf::scheduler::test_coordinator&>(actors.scheduler());
  test_node node(declare());

  std::multiset<std::string> lines;
  const line_writer show = [&](const std::string& line) { lines.insert(line); };
  const auto listener = actors.spawn(scan_listener, spawn_gateway<stock, receive_goods>(actors, node.client()), show);
  const auto labels = subscribe_actor<goods_received>(node.client(), "labels", actors.spawn(label_printer, show));
  for (const std::string line : {"s1 A 5", "s1 A 5", "s2 A 0"}) caf::anon_send(listener, line);
  caf::anon_send(actors.spawn(scan_listener, spawn_gateway<stock, count_stock>(actors, node.client()), show), std::string("s3 A 1"));
  scheduler.run();

  expect_equal(lines.count("s1: 5 on hand"), 2UL);
  expect_equal(lines.count("label: 5 of A"), 1UL);
  expect_equal(lines.count("s2 failed: Field 'qty' must be between 1 and 10000."), 1UL);
  expect(lines.rbegin()->starts_with("s3 failed: The gateway cannot handle this message."), "a gateway rejects a command that it lacks");
}

void an_order_for_an_unknown_product_is_declined() {
  test_node node(declare());
  const auto id = node.create(compose<place_order>(sku{"B"}, qty{2}));
  expect_equal(node.row<order>(id).reason, std::string("There is no such product."));
  expect(node.rows<stock>().empty(), "no stock was made");
  expect_equal(node.client().read<demand>("B").get()->row.qty, 2L);
  node.verify();
}

void simulate(simulation& layout) { layout.values("sku", {R"("A")", R"("B")", R"("C")"}).run(); }

int main(int argc, char** argv) {
  return run_tests(argc, argv,
                   {
                       {"actors: a scan is booked once, and gets a label", a_scan_is_booked_once_and_gets_a_label},
                       {"node: an order for an unknown product is declined", an_order_for_an_unknown_product_is_declined},
                       {"simulation: one node, with one shard or three", [] { simulate(simulation(declare).seeds(10)); }},
                       {"simulation: three nodes", [] { simulate(simulation(declare).nodes(3).seeds(4)); }},
                       {"simulation: microservices", [] { simulate(simulation(declare).microservices().seeds(6)); }},
                   });
}
