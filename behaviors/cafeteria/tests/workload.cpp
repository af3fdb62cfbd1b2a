// The cafeteria workload. Order, payment, drink and sale agree, a ledger's last row matches its sale, and nothing is counted twice.
#include "behaviors/cafeteria/cafeteria.hpp"

#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/report.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "testkit/payments/fake_provider.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::cafeteria {

using namespace sim;
using http::method;
using testing::rng;

namespace {

client_operation next(rng& random, const client_knowledge& known) {
  const auto order_id = std::to_string(known.some("orders", random));
  switch (random.below(10)) {
    case 0: return {method::patch, "/orders/" + order_id, {{"status", "OrderCanceled"}}};
    case 1: return {method::patch, "/drinks/" + order_id, {{"status", "Receipted"}}};
    case 2: return {method::patch, "/drinks/" + order_id, {{"status", "Made"}}};
    case 3: return {method::patch, "/drinks/" + order_id, {{"status", "PaymentApproved"}}};
    case 4: return {method::patch, "/drinks/" + order_id, {{"status", "HandedOver"}}};
    default: break;
  }
  // Each request has a unique product name, so that a duplicate order is detectable.
  return {method::post,
          "/orders",
          {{"phoneNumber", "010" + std::to_string(random.below(3))},
           {"productName", "coffee " + std::to_string(known.asked)},
           {"qty", 1 + random.below(4)},
           {"amt", random.below(5000)}}};
}

// An order that ended unpaid has no payment, drink or sale.
std::map<std::uint64_t, order> orders_once_paid(const final_state& end) {
  auto all = end.rows<order>("order");
  for (const auto& [id, e] : end.recorded<order_closed>()) all.erase(id);
  return all;
}

mypage_status shown_of(const order& o, const drink& d) {
  if (o.status == order_status::order_canceled) return mypage_status::order_canceled;
  if (d.status == drink_status::payment_approved) return mypage_status::ordered;
  if (d.status == drink_status::handed_over) return mypage_status::handed_over;
  return d.status == drink_status::receipted ? mypage_status::receipted : mypage_status::made;
}

// Returns the totals of live orders, by phone number and month.
std::map<std::string, std::int64_t> check_orders(const final_state& end, violations& found) {
  const auto orders = orders_once_paid(end);
  const auto payments = end.rows<payment>("payment");
  const auto drinks = end.rows<drink>("drink");
  auto pages = end.view<mypage>("mypage");
  for (const auto& [id, e] : end.recorded<order_closed>())
    found.expect(pages.contains(id) && literal_of(pages.extract(id).mapped().status) == literal_of(e.status), "mypage ", id,
                 " does not show how its order ended");
  const auto infos = end.view<orderinfo>("orderinfo");
  std::map<std::string, std::int64_t> standing;
  for (const auto* rest : {"payments", "drinks", "mypages", "orderinfos"}) {
    const std::string name(rest);
    const auto size = name == "payments"  ? payments.size()
                      : name == "drinks"  ? drinks.size()
                      : name == "mypages" ? pages.size()
                                          : infos.size();
    found.expect(size == orders.size(), "there are ", orders.size(), " orders, and ", size, " ", rest);
  }
  for (const auto& [id, o] : orders) {
    const bool whole = payments.contains(id) && drinks.contains(id) && pages.contains(id) && infos.contains(id);
    found.expect(whole, "order ", id, " lacks its payment, its drink or a page");
    if (!whole) continue;
    const auto& p = payments.at(id);
    const auto& d = drinks.at(id);
    const bool canceled = o.status == order_status::order_canceled;
    found.expect(canceled == (p.status == payment_status::payment_canceled), "order ", id, " and its payment disagree");
    found.expect(canceled == (d.status == drink_status::drink_canceled), "order ", id, " and its drink disagree");
    found.expect(infos.at(id).status == d.status, "orderinfo ", id, " does not show its drink");
    found.expect(pages.at(id).status == shown_of(o, d), "mypage ", id, " does not show its order");
    found.expect(p.amt == o.amt, "order ", id, " costs ", o.amt, ", paid was ", p.amt);
    if (!canceled) standing[sale_key(p.phone_number, p.yyyymm)] += p.amt;
  }
  for (const auto& [id, p] : payments) found.expect(orders.contains(id), "payment ", id, " is of no order");
  return standing;
}

void check_sales(const final_state& end, std::map<std::string, std::int64_t> standing, violations& found) {
  const auto orders = end.rows<order>("order");
  const auto sales = end.rows<sale>("sale");
  std::map<std::string, std::int64_t> ledger;
  for (const auto& [id, row] : end.view<sale_page>("salePage")) {
    auto& sum = ledger[sale_key(row.phone_number, row.yyyymm)];
    sum += row.amt;
    found.expect(sum == row.sum_amt, "the ledger's row ", id, " says ", row.sum_amt, ", its rows add up to ", sum);
    found.expect(orders.contains(static_cast<std::uint64_t>(row.order_id)), "the ledger's row ", id, " is of no order");
  }
  found.expect(ledger.size() == sales.size(), "there are ", sales.size(), " sales, and ", ledger.size(), " ledgers");
  for (const auto& [id, s] : sales) {
    const auto key = sale_key(s.phone_number, s.yyyymm);
    found.expect(s.sum_amt == standing[key], "sale ", key, " is ", s.sum_amt, ", what stands is ", standing[key]);
    found.expect(ledger.contains(key) && ledger[key] == s.sum_amt, "sale ", key, " is not its ledger's last row");
  }
  for (const auto& [key, sum] : standing)
    found.expect(ledger[key] == sum, "the ledger of ", key, " ends with ", ledger[key], ", not ", sum);
}

void check_report(const final_state& end, violations& found) {
  std::int64_t amounts = 0, standing = 0, canceled = 0;
  for (const auto& [id, o] : orders_once_paid(end)) {
    const bool stands = o.status == order_status::ordered;
    ++(stands ? standing : canceled);
    amounts += stands ? o.amt : 0;
  }
  for (const auto& [id, day] : end.view<daily_sale>("dailySale")) {
    amounts -= day.sum_amt;
    standing -= day.orders;
    canceled -= day.cancels;
  }
  found.expect(amounts == 0 && standing == 0 && canceled == 0, "the report lacks ", standing, " orders of ", amounts, ", and ", canceled,
               " cancels");
}

void check(const final_state& end, violations& found) {
  check_report(end, found);
  check_sales(end, check_orders(end, found), found);
  std::map<std::string, int> names;
  for (const auto& [id, o] : end.rows<order>("order")) ++names[o.product_name];
  for (const auto& [name, times] : names) found.expect(times == 1, "'", name, "' was ordered once, and made ", times, " times");
  for (const auto* a : end.granted(method::post, "orders"))
    found.expect(names.contains(a->body["productName"].get<std::string>()), "the order of request ", a->number, " is lost");
}

void configure_system(system_settings&, rng&) {}

std::map<std::uint64_t, std::int64_t> orders_that_stand(const testing::system_data& end) {
  std::map<std::uint64_t, std::int64_t> prices;
  for (const auto& [id, o] : end.rows<order>())
    if (o.status == order_status::ordered) prices[id] = o.amt;
  return prices;
}

// More cancels, since each races with a payment or leads to a refund.
client_operation next_with_payments(rng& random, const client_knowledge& known) {
  if (random.one_in(8)) return {method::patch, "/orders/" + std::to_string(known.some("orders", random)), {{"status", "OrderCanceled"}}};
  return next(random, known);
}

workload paying_workload() {
  workload s{"cafeteria", &cafeteria, {}, {}, next_with_payments, check};
  s.configure_system = [](system_settings& settings, rng& random) {
    for (const auto& [name, one_of] : payment_settings()) settings[name] = one_of[random.below(one_of.size())];
  };
  s.currency = "KRW";
  s.timers_run_for = std::chrono::days(400);
  s.services = fake_providers(orders_that_stand);
  return s;
}

}  // namespace

workload simulated_workload() {
  workload s{"cafeteria", &cafeteria, configure_system, {}, next, check};
  s.with_payments = paying_workload;
  return s;
}

}  // namespace crema::cafeteria
