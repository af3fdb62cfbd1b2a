// The whole cafeteria on a node in virtual time. The final checks of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <crema/testing/test_node.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "tests/behaviors/failing_transactions.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::cafeteria::flow_test {

using namespace crema::testing;

namespace {

const std::string phone = "01033132570";
const place_order coffee{phone, "coffee", 2, 1000};

/// Checks all contexts and views, for a node with one order.
void check_order(const test_node& node, std::uint64_t id, drink_status of_drink, mypage_status shown) {
  const bool canceled = of_drink == drink_status::drink_canceled;
  CHECK(node.row<order>(id).status == (canceled ? order_status::order_canceled : order_status::ordered));
  CHECK(node.row<payment>(id).status == (canceled ? payment_status::payment_canceled : payment_status::payment_approved));
  CHECK(node.row<drink>(id).status == of_drink);
  CHECK(node.row<orderinfo>(id).status == of_drink);
  CHECK(node.row<mypage>(id).status == shown);
  const auto sales = node.rows<sale>();
  const auto ledger = node.rows<sale_page>();
  REQUIRE(sales.size() == 1);
  REQUIRE(ledger.size() == (canceled ? 2U : 1U));
  CHECK(sales.begin()->second.yyyymm == "202102");
  CHECK(sales.begin()->second.sum_amt == (canceled ? 0 : 1000));
  CHECK(ledger.rbegin()->second.sum_amt == (canceled ? 0 : 1000));
  node.verify();
}

std::vector<std::string> texts_to_customer(const test_node& node) {
  std::vector<std::string> texts;
  for (const auto& n : node.notifications())
    if (n.to == phone) texts.push_back(n.text);
  REQUIRE_FALSE(texts.empty());
  return texts;
}

void check_nothing_is_kept(const test_node& node) {
  CHECK(node.rows<order>().empty());
  CHECK(node.rows<payment>().empty());
  CHECK(node.rows<drink>().empty());
  CHECK(node.rows<sale>().empty());
  CHECK(node.rows<sale_page>().empty());
  CHECK(node.rows<mypage>().empty());
  CHECK(node.rows<orderinfo>().empty());
  CHECK(node.notifications().empty());
  CHECK(node.events().empty());
}

}  // namespace

TEST_CASE("cafeteria: an order is paid and counted at once, and reaches the barista asynchronously") {
  test_node node(cafeteria());
  node.stop_context("drink");
  const auto id = node.create(coffee);
  CHECK(node.row<payment>(id).status == payment_status::payment_approved);
  CHECK(node.row<sale>(1).sum_amt == 1000);
  CHECK(node.rows<drink>().empty());
  node.start_context("drink");
  check_order(node, id, drink_status::payment_approved, mypage_status::ordered);
}

TEST_CASE("cafeteria: the customer is told of every step, and of a cancel that came too late") {
  test_node node(cafeteria());
  const auto id = node.create(coffee);
  node.send(id, receipt_drink{});
  node.send(id, cancel_order{});
  node.send(id, finish_drink{});
  CHECK(texts_to_customer(node) ==
        std::vector<std::string>{"Your Order is Ordered", "Your Order is Receipted", "Your Order is OrderCanceled",
                                 "Your Order is already started. You cannot cancel!!", "Your Order is Made\nCome and Take it, Please!"});
  check_order(node, id, drink_status::made, mypage_status::made);
}

TEST_CASE("cafeteria: a cancel in time takes back drink, payment and the sale of the month in which it was counted") {
  test_node node(cafeteria());
  const auto id = node.create(coffee);
  node.advance(std::chrono::days(5));  // into March
  node.send(id, cancel_order{});
  check_order(node, id, drink_status::drink_canceled, mypage_status::order_canceled);
}

TEST_CASE("cafeteria: given a drink is receipted while a cancel is under way, when the cancel fails, then mypage shows Receipted") {
  auto system = cafeteria();
  // The test sends cancel_drink itself, so that the barista's command arrives first.
  std::erase_if(system.policies, [](const auto& p) { return p.event == &type_of<order_canceled>(); });
  test_node node(system);
  const auto id = node.create(coffee);
  node.send(id, cancel_order{});
  node.send(id, receipt_drink{});
  CHECK(node.row<mypage>(id).status == mypage_status::order_canceled);
  node.send(id, cancel_drink{1, phone, "coffee", 2, 1});
  check_order(node, id, drink_status::receipted, mypage_status::receipted);
}

TEST_CASE("cafeteria: given the sale is stopped, when an order is placed, then nothing of it is kept") {
  test_node node(cafeteria());
  node.stop_context("sale");
  const auto placed = node.try_create(coffee);
  REQUIRE_FALSE(placed.ok());
  CHECK(placed.why().kind == rejection_kind::stopped);
  node.start_context("sale");
  check_nothing_is_kept(node);
  check_order(node, node.create(coffee), drink_status::payment_approved, mypage_status::ordered);
}

TEST_CASE("cafeteria: given a transaction fails after the sale or the payment took its step, then nothing of it is kept or shown") {
  const bool after_payment = GENERATE(false, true);
  const auto with_failure = after_payment ? &with_failing_transaction<place_order> : &with_failing_transaction<approve_payment>;
  bool fails = true;
  test_node node(with_failure(cafeteria(), [&](const given&) { return fails; }));
  REQUIRE_FALSE(node.try_create(coffee).ok());
  check_nothing_is_kept(node);
  fails = false;
  check_order(node, node.create(coffee), drink_status::payment_approved, mypage_status::ordered);
}

TEST_CASE("cafeteria: a policy's command that comes twice counts once") {
  // The sale is the exception: it keeps no list of orders, and relies on exactly-once delivery.
  test_node node(cafeteria());
  const auto canceled = node.create(coffee), started = node.create(coffee);
  node.send(started, receipt_drink{});
  for (const auto id : {canceled, started}) node.send(id, cancel_order{});
  const auto before = node.events().size();
  for (const auto id : {canceled, started}) {
    const auto signed_id = static_cast<std::int64_t>(id);
    node.send(id, make_drink{signed_id, phone, "coffee", 2});
    node.send(id, cancel_drink{signed_id, phone, "coffee", 2, 1});
  }
  node.send(started, revert_cancel{2, 1});
  node.send(canceled, cancel_payment{1});
  node.send(started, approve_payment{2, phone, "coffee", 2, 1000});
  CHECK(node.events().size() == before);
  node.verify();
}

TEST_CASE("cafeteria: given faults and failing transactions, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("cafeteria");
  workload.declare = [] { return with_failing_transaction<place_order>(with_failing_transaction<approve_payment>(cafeteria())); };
  // Counts overlap, so one may be decided on another that is dropped later.
  const auto check_running_totals = [](const sim::final_state& end) {
    std::map<std::uint64_t, std::int64_t> total_by_sale;
    for (const auto& r : end.journal)
      for (const auto& e : r.events) {
        if (const auto* const counted = e.as<sale_counted>()) REQUIRE(counted->sum_amt == (total_by_sale[r.subject.id] += counted->amt));
        if (const auto* const back = e.as<sale_uncounted>()) REQUIRE(back->sum_amt == (total_by_sale[r.subject.id] -= back->amt));
      }
  };
  auto totals = simulate(workload, check_running_totals);
  CHECK(totals.cross_shard_commands.empty());
  CHECK(totals.recorded<payment_canceled>() > 20);
  CHECK(totals.failed_transactions > 20);
  CHECK(totals.recorded<payment_approved>() == totals.recorded<ordered>());
  CHECK(totals.recorded<sale_counted>() == totals.recorded<ordered>());
  CHECK(totals.recorded<order_cancel_reverted>() > 0);
}

}  // namespace crema::cafeteria::flow_test
