// The whole breakfast system on a node in virtual time. The invariants of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdint>
#include <string>

#include <crema/testing/test_node.hpp>
#include "behaviors/breakfast/breakfast.hpp"
#include "behaviors/breakfast/catalog.hpp"
#include "behaviors/breakfast/customer.hpp"
#include "behaviors/breakfast/delivery.hpp"
#include "behaviors/breakfast/order.hpp"
#include "behaviors/breakfast/pay.hpp"
#include "behaviors/breakfast/views.hpp"
#include "tests/behaviors/failing_chains.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::breakfast::flow_test {

using namespace crema::testing;

namespace {

const place_order two_toasts{2, 1, 1};

void open_shop(test_node& node) {
  node.create(register_catalog{"toast", 3, 0.1_dec});
  node.create(join{name{"guest"}, contact{}});
}

void check_one_order_is_shipped(const test_node& node, std::uint64_t id) {
  CHECK(node.row<delivery>(id).status == delivery_status::started);
  CHECK(node.row<order>(id).status == delivery_status::started);
  CHECK(node.row<my_order>(id).status == delivery_status::started);
  CHECK(node.row<pay>(id).status == pay_status::paid);
  CHECK(node.rows<pay>().size() == 1);
  CHECK(node.row<catalog>(1).stock == 1);
  CHECK(node.row<catalog_view>(1).stock == 1);
  node.verify();
}

// Unlike the workload's own operations, these also restock and remove, and work with the numbers that any shard allocates.
sim::client_operation next_operation(rng& random, const sim::client_knowledge& known) {
  using http::method;
  const auto some = [&](const char* collection) { return std::to_string(known.some(collection, random)); };
  if (random.one_in(200)) return {method::remove, "/foodCatalogs/" + some("foodCatalogs")};
  if (random.one_in(400)) return {method::remove, "/customers/" + some("customers")};
  switch (random.below(12)) {
    case 0:
    case 1:
    case 2: return {method::remove, "/orders/" + some("orders")};
    case 3: return {method::patch, "/deliveries/" + some("orders"), {{"status", "Delivery Start"}}};
    case 4: return {method::patch, "/deliveries/" + some("orders"), {{"status", "Delivery Completed"}}};
    case 5: return {method::patch, "/deliveries/" + some("orders"), {{"status", "Ordered"}}};
    case 6:
      return {method::patch,
              "/foodCatalogs/" + some("foodCatalogs"),
              {{"name", "bagel"}, {"stock", random.below(30)}, {"price", random.below(10)}}};
    default: break;
  }
  return {method::post,
          "/orders",
          {{"qty", 1 + random.below(6)},
           {"foodcaltalogid", known.some("foodCatalogs", random)},
           {"customerid", known.some("customers", random)}}};
}

}  // namespace

TEST_CASE("breakfast: given a cancel came before the delivery knew of the order, when it fails, then the delivery starts after all") {
  const bool prepared_before_undo = GENERATE(false, true);
  auto system = breakfast();
  // The test sends the cancel and its undo itself, to choose when they arrive. A cancel that fails triggers no policy.
  std::erase_if(system.policies, [](const auto& p) { return p.event == &type_of<delivery_canceled>(); });
  test_node node(system);
  open_shop(node);
  const auto id = node.create(cancel_delivery{});
  if (prepared_before_undo) {
    REQUIRE(node.create(two_toasts) == id);
    node.send(id, resume_delivery{});
    CHECK(node.row<delivery>(id).status == delivery_status::ordered);
    node.advance(std::chrono::minutes(10));
  } else {
    node.send(id, resume_delivery{});
    REQUIRE(node.create(two_toasts) == id);
  }
  check_one_order_is_shipped(node, id);
}

TEST_CASE("breakfast: given two order the last units, then one wins") {
  test_node node(breakfast());
  open_shop(node);
  const auto first = node.create(two_toasts);
  const auto second = node.try_create(two_toasts);
  REQUIRE_FALSE(second.ok());
  CHECK(second.why().kind == rejection_kind::conflict);
  check_one_order_is_shipped(node, first);
}

TEST_CASE("breakfast: given faults and failing chains, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("breakfast");
  workload.declare = [] { return with_failing_chain<place_order>(with_failing_chain<cancel_order>(breakfast())); };
  workload.next = next_operation;
  auto totals = simulate(workload);
  CHECK(totals.cross_shard_commands.empty());
  CHECK(totals.recorded<order_canceled>() > 20);
  CHECK(totals.recorded<ordered>() > totals.recorded<order_canceled>() + 20);
  CHECK(totals.recorded_as_undo<delivery_resumed>() > 20);
  CHECK(totals.recorded_as_undo<canceled>() > 20);
  CHECK(totals.recorded<delivery_put_back>() > 0);
  CHECK(totals.recorded<catalog_removed>() > 0);
}

}  // namespace crema::breakfast::flow_test
