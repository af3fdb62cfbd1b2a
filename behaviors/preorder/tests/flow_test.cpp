// The whole pre-reservation system on a node in virtual time. The final checks of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdint>
#include <set>

#include <crema/testing/test_node.hpp>
#include "behaviors/preorder/my_reservation.hpp"
#include "behaviors/preorder/payment.hpp"
#include "behaviors/preorder/preorder.hpp"
#include "behaviors/preorder/receipt.hpp"
#include "behaviors/preorder/reservation.hpp"
#include "tests/behaviors/failing_transactions.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::preorder::flow_test {

using namespace crema::testing;

namespace {

const reserve one_phone{1, "Seoul", 3, "phone", 1000, "1234-****-****-1234", wanted_status{}};

}  // namespace

TEST_CASE("preorder: given the payment is stopped, then the reservation is archived, and no receipt is issued") {
  test_node node(preorder());
  node.stop_context("payment");
  REQUIRE_FALSE(node.try_create(one_phone).ok());
  CHECK(node.row<my_reservation>(1).status == reservation_cancelled_status);
  node.start_context("payment");
  CHECK(node.rows<reservation>().empty());
  CHECK(node.events<payment_created>().empty());
  CHECK(node.events<receipt_created>().empty());
  node.verify();
}

TEST_CASE("preorder: given the receipt comes days after the payment, then the phone is expected 21 days after the payment") {
  test_node node(preorder());
  node.stop_context("receipt");
  const auto paid_at = node.now();
  const auto id = node.create(one_phone);
  node.advance(std::chrono::days(5));
  CHECK(node.rows<receipt>().empty());
  CHECK_FALSE(node.row<my_reservation>(id).receipt);
  node.start_context("receipt");
  CHECK(std::chrono::milliseconds(node.row<receipt>(id).expected_delivery_at.ms - paid_at.ms) == std::chrono::days(21));
  node.verify();
}

TEST_CASE("preorder: given faults and failing transactions, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("preorder");
  workload.declare = [] { return with_failing_transaction<reserve>(preorder()); };
  workload.next = [next = workload.next](rng& random, const sim::client_knowledge& known) {
    auto operation = next(random, known);
    if (operation.verb == http::method::post) operation.body.update({{"userAddress", "Seoul"}, {"productId", 3}});
    return operation;
  };
  int unpaid = 0;
  const auto check_unpaid = [&](const sim::final_state& end) {
    std::set<std::uint64_t> paid;
    for (const auto& [id, e] : end.recorded<payment_created>()) paid.insert(id);
    for (const auto& [id, e] : end.recorded<reservation_cancelled>()) {
      REQUIRE(paid.contains(id) == !e.unpaid);
      unpaid += e.unpaid ? 1 : 0;
    }
  };
  auto totals = simulate(workload, check_unpaid, 100);  // few seeds lose a payment's reply
  CHECK(totals.cross_shard_commands.empty());
  CHECK(totals.recorded<reservation_created>() > totals.recorded<reservation_cancelled>() + 20);
  CHECK(totals.recorded<payment_cancelled>() > 20);
  CHECK(totals.failed_transactions > 20);
  CHECK(unpaid > 0);
}

}  // namespace crema::preorder::flow_test
