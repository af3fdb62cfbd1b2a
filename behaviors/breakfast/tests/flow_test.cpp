// The whole breakfast system on a node in virtual time. The final checks of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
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
#include "tests/behaviors/failing_transactions.hpp"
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

// Unlike the workload's own operations, these also restock and remove, and work with the ids that any shard allocates.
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

TEST_CASE("breakfast: given a cancel comes before the delivery knows of the order, then the delivery starts only if the cancel fails") {
  const bool fails = GENERATE(false, true);
  auto system = with_failing_transaction<cancel_order>(breakfast(), [fails](const given&) { return fails; });
  // The test sends prepare_delivery itself, so that the cancel arrives first.
  std::erase_if(system.policies, [](const auto& p) { return p.event == &type_of<ordered>(); });
  test_node node(system);
  open_shop(node);
  const auto id = node.create(two_toasts);
  REQUIRE(node.try_send(id, cancel_order{}).ok() == !fails);
  if (fails) {
    REQUIRE(node.create(prepare_delivery{}) == id);
    return check_one_order_is_shipped(node, id);
  }
  node.send(id, prepare_delivery{});
  CHECK(node.row<my_order>(id).status == delivery_status::canceled);
  CHECK(node.row<pay>(id).status == pay_status::canceled);
  CHECK(node.row<catalog_view>(1).stock == 3);
  node.verify();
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

TEST_CASE("breakfast: given faults and failing transactions, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("breakfast");
  workload.declare = [] { return with_failing_transaction<place_order>(with_failing_transaction<cancel_order>(breakfast())); };
  workload.next = next_operation;
  auto totals = simulate(workload);
  CHECK(totals.cross_shard_commands.empty());
  CHECK(totals.recorded<order_canceled>() > 20);
  CHECK(totals.recorded<ordered>() > totals.recorded<order_canceled>() + 20);
  CHECK(totals.failed_transactions > 20);
  CHECK(totals.recorded<paid>() == totals.recorded<ordered>());
  CHECK(totals.recorded<delivery_canceled>() == totals.recorded<order_canceled>());
  CHECK(totals.recorded<delivery_put_back>() > 0);
  CHECK(totals.recorded<catalog_removed>() > 0);
}

}  // namespace crema::breakfast::flow_test
