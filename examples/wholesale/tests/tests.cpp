#include <crema/testing.hpp>

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "order.hpp"
#include "system.hpp"

using namespace crema::testing;
using namespace domain;
using namespace std::chrono_literals;

namespace {

money usd(std::int64_t cents) { return {cents, "USD"}; }

add_customer new_customer(const std::string& code, std::optional<money> limit = {}, std::optional<std::string> email = {}) {
  return compose<add_customer>(customer_id{code}, company{code + " Ltd", "Norway"}, billing{std::move(email), std::move(limit)});
}

// The customer ANN and tea for 10.00, in three shards. There, ids do not follow the order of creation.
struct shop {
  explicit shop(std::int64_t units, std::optional<money> limit = {})
      : tea(node.create(compose<add_product>(product_name{"tea"}, unit_price{usd(1000)}, stock{units}))) {
    node.create(new_customer("ANN", std::move(limit)));
  }
  place_order order_of(std::int64_t units) const {
    const auto l = compose<requested_line>(product_id{static_cast<std::int64_t>(tea)}, quantity{units}, discount{});
    return compose<place_order>(customer_id{"ANN"}, ship_country{"Norway"}, list_of<requested_line>{{l}});
  }
  std::uint64_t place(std::int64_t units) {
    node.advance(1s);
    return node.create(order_of(units));
  }
  std::int64_t missing(std::uint64_t id) const {
    const auto waiting = node.row<order>(id).back_orders;
    return waiting.empty() ? 0 : waiting[0].quantity;
  }
  std::int64_t in_stock() const { return node.row<product>(tea).units_in_stock; }

  test_node node{declare(), {.shards = 3}};
  std::uint64_t tea;
};

// 3 × 0.35 less 10 % is 0.945.
const priced_line& discounted() {
  static const auto l = compose<priced_line>(product_id{1}, quantity{3}, discount{0.1_dec}, unit_price{usd(35)});
  return l;
}
import_order old_order(std::optional<calendar_date> shipped = {}) {
  return compose<import_order>(customer_id{"ANN"}, ship_country{"Norway"}, order_date{{20190301}}, shipped_date{shipped},
                               list_of<priced_line>{{discounted()}});
}
list_of<line> costing(std::int64_t cents) { return {{compose<line>(discounted(), amount{usd(cents)})}}; }

void an_old_order_is_imported_once() {
  const auto open = compose<order_imported>(old_order(), costing(95), is_paid{false});
  aggregate_fixture<order>().when(old_order()).then(open);
  aggregate_fixture<order>::of(open).when(old_order()).then_rejected(rejection_kind::conflict);
  const auto shipped = old_order(calendar_date{20190304});
  aggregate_fixture<order>().when(shipped).then(compose<order_imported>(shipped, costing(95), is_paid{true}));
}

void wrong_amounts_are_corrected() {
  const auto wrong = aggregate_fixture<order>::of(compose<order_imported>(old_order(), costing(105), is_paid{false}));
  const auto corrected = compose<amounts_corrected>(costing(95));
  wrong.when(correct_amounts{}).then(corrected);
  wrong.followed_by(corrected).when(correct_amounts{}).then_nothing();
  const auto invoiced = compose<order_shipped>(shipped_date{calendar_date{20190304}}, invoice_number{1});
  wrong.followed_by(invoiced).when(correct_amounts{}).then_rejected(rejection_kind::conflict);
}

void an_email_address_is_unique() {
  const auto with_ann = aggregate_fixture<customer>().with_constraints_of(declare()).with_reference(
      compose<customer>(new_customer("ANN", {}, "ann@example.com")), "ANN");
  with_ann.when(new_customer("BOB", {}, "Ann@Example.com")).then_rejected(rejection_kind::conflict, "email");
  with_ann.when(new_customer("BOB")).then(compose<customer_added>(new_customer("BOB")));
}

void a_product_is_listed_once() {
  auto twice = shop(1).order_of(1);
  twice.lines.push_back(twice.lines[0]);
  aggregate_fixture<order>().when(twice).then_rejected(rejection_kind::invalid, "lines");
}

void unpaid_orders_use_up_the_credit() {
  shop s(100, usd(5000));
  const auto first = s.place(3);
  s.place(2);
  const auto rejected = s.node.try_create(s.order_of(1));
  expect(!rejected, "the limit is reached");
  expect_equal(rejected.why().detail, "The order exceeds the credit limit by 10.00 USD.");
  expect_equal(s.in_stock(), 95);
  s.node.send(first, pay_order{});
  s.place(3);
  s.node.verify();
}

void back_orders_are_served_oldest_first() {
  shop s(1);
  std::vector<std::uint64_t> orders{s.place(3)};
  while (orders.size() < 6) orders.push_back(s.place(2));
  // After this delivery, each further one completes the oldest order, and has one unit left for the next.
  s.node.send(s.tea, compose<receive_goods>(quantity{1}));
  for (std::size_t served = 0; served < orders.size(); ++served) {
    for (std::size_t i = 0; i < orders.size(); ++i) expect_equal(s.missing(orders[i]), i < served ? 0 : i == served ? 1 : 2);
    expect_equal(s.in_stock(), 0);
    s.node.send(s.tea, compose<receive_goods>(quantity{2}));
  }
  expect_equal(s.in_stock(), 1);
  s.node.verify();
}

void invoice_numbers_have_no_gaps() {
  shop s(2);
  const auto first = s.place(1), second = s.place(1), waiting = s.place(1);
  s.node.send(second, ship_order{});
  expect(!s.node.try_send(waiting, ship_order{}), "an order that waits for goods is not shipped");
  expect(!s.node.try_send(second, ship_order{}), "an order is shipped once");
  s.node.crash_and_restart();
  s.node.send(first, ship_order{});
  expect_equal(s.node.row<order>(second).invoice_number.value_or(0), 1);
  expect_equal(s.node.row<order>(first).invoice_number.value_or(0), 2);
}

void check_invoice_numbers(const system_data& end) {
  std::multiset<std::int64_t> numbers;
  for (const auto& [id, o] : end.rows<order>())
    if (o.invoice_number) numbers.insert(*o.invoice_number);
  std::int64_t next = 1;
  for (const auto number : numbers) expect_equal(number, next++);
}

void check_stock(const system_data& end) {
  std::map<std::uint64_t, std::int64_t> units;
  for (const auto& e : end.events<product_added>()) units[e.id] += e.event.units_in_stock;
  for (const auto& e : end.events<goods_received>()) units[e.id] += e.event.quantity;
  const auto products = end.rows<product>();
  for (const auto& [id, o] : end.rows<order>()) {
    for (const auto& l : o.lines) units[static_cast<std::uint64_t>(l.product_id)] -= l.quantity;
    for (const auto& missing : o.back_orders) {
      const auto of = static_cast<std::uint64_t>(missing.product_id);
      units[of] += missing.quantity;
      expect(products.at(of).units_in_stock == 0, "no order waits for a product that is in stock");
    }
  }
  for (const auto& [id, p] : products) expect_equal(p.units_in_stock, units[id]);
}

void simulate(simulation& layout) {
  layout.currency("USD")
      .values("customerId", {R"("ANN")", R"("BOB")"})
      .values("creditLimit", {"null", R"({"amount": 20, "currency": "USD"})"})
      .values("discount", {"0", "0.15"})
      .final_check("invoice numbers have no gaps", check_invoice_numbers)
      .final_check("each unit is in stock or belongs to an order", check_stock)
      .run();
}

}  // namespace

int main(int argc, char** argv) {
  return run_tests(argc, argv,
                   {
                       {"rule: an old order is imported once, with amounts rounded half up", an_old_order_is_imported_once},
                       {"rule: wrong amounts are corrected until the order is invoiced", wrong_amounts_are_corrected},
                       {"rule: an e-mail address is unique", an_email_address_is_unique},
                       {"rule: an order lists a product once", a_product_is_listed_once},
                       {"node: unpaid orders use up the credit", unpaid_orders_use_up_the_credit},
                       {"node: back orders are served oldest first", back_orders_are_served_oldest_first},
                       {"node: invoice numbers have no gaps", invoice_numbers_have_no_gaps},
                       {"simulation: one node, with one shard or three", [] { simulate(simulation(declare).seeds(20)); }},
                       {"simulation: microservices", [] { simulate(simulation(declare).microservices().seeds(6)); }},
                   });
}
