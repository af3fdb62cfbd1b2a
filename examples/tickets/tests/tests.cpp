#include <crema/payments/testing.hpp>
#include <crema/testing.hpp>
#include <set>

#include "order.hpp"
#include "system.hpp"

using namespace crema::testing;
using namespace domain;

const order_details details{customer{"Ann"}, show_id{7}, seats{{"A1", "A2"}}};
const order_placed placed = compose<order_placed>(details, status{order_status::placed});
const order_canceled canceled = compose<order_canceled>(details, status{order_status::canceled});

void an_order_is_canceled_once() {
  aggregate_fixture<order>::of(placed).when(cancel_order{}).then(canceled);
  aggregate_fixture<order>::of(placed, canceled).when(cancel_order{}).then_rejected(rejection_kind::conflict);
}

void an_order_survives_a_crash() {
  test_node node(declare());
  const auto id = node.create(compose<place_order>(details));
  node.crash_and_restart();
  expect(node.row<order>(id).status == order_status::placed, "the order is still placed");
}

void seats_are_held_for_ten_minutes() {
  test_node node(declare());
  const auto first = node.create(compose<place_order>(details));
  const auto second = compose<place_order>(details, seats{{"A2", "A3"}});
  node.advance(std::chrono::seconds(599));
  expect(!node.try_create(second), "seat A2 is still held");
  node.advance(std::chrono::seconds(1));
  expect(node.row<order>(first).status == order_status::expired, "the first order has expired");
  node.create(second);
  node.verify();
}

void with_a_provider_only_its_payment_counts() {
  const auto open = aggregate_fixture<order>::of(placed).where("payment.provider", std::string("stripe"));
  open.when(pay_order{}).then_rejected(rejection_kind::conflict);
  open.when(confirm_order{}).then(compose<order_paid>(details, status{order_status::paid}));
  open.followed_by(canceled).when(confirm_order{}).then_nothing();
}

void no_seat_is_sold_twice(const system_data& end) {
  std::set<std::pair<std::int64_t, std::string>> sold;
  for (const auto& [id, o] : end.rows<order>())
    if (o.status == order_status::paid)
      for (const auto& name : o.seats) expect(sold.emplace(o.show_id, name).second, "seat " + name + " is in one paid order");
}

void simulate(simulation& layout) {
  layout.values("showId", {"1", "2", "3"})
      .values("seats", {R"(["A1"])", R"(["A1","A2"])", R"(["A3","A2"])", R"(["B1","B2","B3"])"})
      .final_check("no seat is sold twice", no_seat_is_sold_twice)
      .run();
}

void simulate_payments(simulation& layout) {
  layout.values("seats", {R"(["A1"])", R"(["B1","B2"])"})
      .may_never_accept<pay_order>()
      .services(crema::payments::fake_providers([](const system_data& end) {
        std::map<std::uint64_t, std::int64_t> prices;
        for (const auto& [id, o] : end.rows<order>())
          if (o.status == order_status::paid) prices[id] = 15000 * std::ssize(o.seats);
        return prices;
      }))
      .run();
}

int main(int argc, char** argv) {
  return run_tests(argc, argv,
                   {
                       {"rule: an order is canceled once", an_order_is_canceled_once},
                       {"rule: with a provider, only its payment counts", with_a_provider_only_its_payment_counts},
                       {"node: an order survives a crash", an_order_survives_a_crash},
                       {"node: seats are held for ten minutes", seats_are_held_for_ten_minutes},
                       {"simulation: one node", [] { simulate(simulation(declare).seeds(20)); }},
                       {"simulation: three nodes", [] { simulate(simulation(declare).nodes(3).seeds(5)); }},
                       {"simulation: payments", [] { simulate_payments(simulation(declare).seeds(10)); }},
                       {"simulation: microservices", [] { simulate_payments(simulation(declare).microservices().seeds(4)); }},
                   });
}
