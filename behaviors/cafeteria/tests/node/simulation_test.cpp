// Baskets from a menu under the faults of the simulation. CREMA_SEEDS chooses the seeds.
#include <catch2/catch.hpp>
#include <set>

#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/report.hpp"
#include "payments/checkout.hpp"
#include "testkit/payments/fake_provider.hpp"
#include "testkit/seeds.hpp"
#include "tests/sim/campaign.hpp"

namespace crema::cafeteria::simulation_test {

using namespace sim;
using http::method;
using nlohmann::json;
using testing::rng;

namespace {

constexpr std::uint64_t price = 4300, shot = 550;

std::vector<client_operation> opening() {
  std::vector<client_operation> all{{method::post, "/shops", {{"name", "Dal"}, {"currency", "KRW"}, {"cashFloat", 50'000}}}};
  for (const auto rate : {0.0, 7.7, 10.0})
    all.push_back(
        {method::post,
         "/products",
         {{"productName", std::to_string(rate)}, {"price", price}, {"taxRate", rate}, {"options", {{{"name", "shot"}, {"price", shot}}}}}});
  return all;
}

// Most have the same total, so that `pay` can name it.
json some_basket(rng& random, const client_knowledge& known) {
  const auto count = random.one_in(3) ? 1 + random.below(3) : 2;
  return {{"lines",
           {{{"productId", known.some("products", random)}, {"qty", count}},
            {{"productId", known.some("products", random)}, {"qty", 1}, {"options", {"shot"}}}}},
          {"amt", (count + 1) * price + shot}};
}

client_operation next(rng& random, const client_knowledge& known) {
  const auto number = std::to_string(known.some("orders", random)), path = "/orders/" + number;
  const auto kind = random.below(20);
  if (kind < 7) return {method::patch, "/drinks/" + number, {{"status", kind < 3 ? "Receipted" : "Made"}}};
  switch (kind) {
    case 7: return {method::patch, path, {{"status", "OrderCanceled"}}};
    case 8: return {method::post, path + "/void", json::object()};
    case 9: return {method::post, path + "/amend", some_basket(random, known)};
    case 10: return {method::post, path + "/pay", {{"paymentMethod", "Cash"}, {"amt", 3 * price + shot}}};
    case 11:
    case 12: return {method::post, path + "/refund", {{"reason", "Spilled"}, {"lines", {{{"line", 0}, {"qty", 1}}}}}};
    case 13: return {method::post, path + "/refund", {{"reason", "Cold"}, {"alreadyRefunded", random.below(2) * price}}};
    case 14: return {method::post, "/tills/1/close", {{"day", "2021-02-25"}, {"cashCounted", 0}}};
    default: break;
  }
  auto body = some_basket(random, known);
  if (random.one_in(2)) body["paymentMethod"] = random.one_in(2) ? "Cash" : "Terminal";
  if (random.one_in(2)) body["phoneNumber"] = "010" + std::to_string(random.below(3));
  return {method::post, "/orders", body};
}

struct sums {
  std::int64_t amt = 0, tax = 0;
  void add(std::int64_t gross, std::int64_t included) { *this = {amt + gross, tax + included}; }
  bool operator==(const sums&) const = default;
};

void check_days(const final_state& end, violations& found) {
  std::map<calendar_date, sums> by_receipts, by_till, by_report;
  std::map<calendar_date, std::int64_t> pickups, cash;
  std::set<std::int64_t> sold;
  std::int64_t number = 0;
  for (const auto& [id, r] : end.view<receipt_row>("receipt")) {
    found.expect(r.number == ++number, "receipt ", number, " is missing");
    found.expect(!sold.insert(r.order_id).second || r.pickup_number == ++pickups[r.day], "receipt ", number, " has a wrong pickup number");
    by_receipts[r.day].add(r.amt, r.tax);
    cash[r.day] += r.method == payment_method::cash ? r.amt : 0;
  }
  const auto count = [&](const day_totals& d) {
    if (d.first_receipt != 0) by_till[d.day].add(d.sales - d.refunds, d.tax);
    found.expect(d.cash_expected == d.cash_float + cash[d.day], "the drawer of ", d.day.yyyymmdd, " is wrong");
  };
  for (const auto& [id, d] : end.view<closed_day>("closedDay")) count(d);
  for (const auto& [id, t] : end.rows<till>("till")) count(t);
  for (const auto& [id, d] : end.view<daily_sale>("dailySale")) by_report[*d.day].add(d.sum_amt, d.tax);
  found.expect(by_till == by_receipts, "the days are not the sums of their receipts");
  found.expect(by_report == by_receipts, "the report is not the sum of the receipts");
}

void check_orders(const final_state& end, violations& found) {
  const auto drinks = end.rows<drink>("drink");
  const auto checkouts = end.rows<payments::checkout>("checkout");
  const auto pages = end.view<mypage>("mypage");
  std::set<std::int64_t> open, listed;
  for (const auto& [id, o] : end.rows<order>("order")) {
    const bool stands = o.status == order_status::ordered;
    auto left = *o.lines;
    const auto rest = stands ? take_back_rest(left) : line_list();
    sums balance{total_of(rest), total_of(rest, &line::tax)};
    for (const auto& r : o.receipts.value_or(std::vector<receipt>())) balance.add(r.amt, r.tax);
    found.expect(balance == sums{} && !is_pending(o), "order ", id, " is not the sum of its receipts");
    found.expect(pages.at(id).amt == o.amt && pages.at(id).refunded == o.refunded, "mypage ", id, " does not show its order");
    if (!stands) continue;
    const auto& d = drinks.at(id);
    found.expect(total_of(*d.lines) == o.amt && d.pickup_number == o.pickup_number, "drink ", id, " is not what was ordered");
    found.expect(d.locks == 0, "drink ", id, " stays locked");
    if (d.status != drink_status::made) open.insert(d.order_id);
    if (o.method != payment_method::provider) continue;
    // The simulated manager also makes partial refunds, which the till does not record.
    const auto kept = checkouts.at(id).price.amount - checkouts.at(id).refund_due;
    found.expect(kept <= -total_of(rest) && (checkouts.at(id).refunded < checkouts.at(id).price.amount || rest.empty()),
                 "the provider keeps ", kept, " of order ", id);
  }
  for (const auto& [id, t] : end.rows<till>("till")) {
    for (const auto& o : t.unmade) listed.insert(o.order_id);
    found.expect(listed == open && t.unpaid.empty() && t.unlisted == 0, "the till lists other orders than are open");
  }
}

std::map<std::uint64_t, std::int64_t> paid_online(const testing::system_data& end) {
  std::map<std::uint64_t, std::int64_t> prices;
  for (const auto& [id, o] : end.rows<order>())
    if (o.status == order_status::ordered && o.method == payment_method::provider) prices[id] = o.receipts.value().front().amt;
  return prices;
}

/// Returns the names of the events that were recorded.
std::set<std::string_view> simulate(campaign c, std::uint64_t seeds) {
  c.system = "cafeteria";
  std::set<std::string_view> seen;
  auto s = workload_of(c, 0);
  s.opening = opening();
  s.next = next;
  s.timers_run_for = std::chrono::days(400);
  if (c.payments) s.services = fake_providers(paid_online);
  s.check = [&](const final_state& end, violations& found) {
    check_days(end, found);
    check_orders(end, found);
    for (const auto& r : end.journal)
      for (const auto& e : r.events) seen.insert(e.type().name);
  };
  const auto [first, last] = testing::seeds(seeds);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    auto plan = plan_of(c, seed);
    plan.stretch = 4;
    REQUIRE(run(s, plan).found.all() == std::vector<std::string>{});
  }
  return seen;
}

}  // namespace

TEST_CASE("simulated: orders, receipts, drawer and report agree on one node") {
  const auto seen = simulate({}, 20);
  for (const auto* name : {"OrderAmended", "UnpaidOrderAmended", "OrderRefunded", "CancelCompleted", "DayClosed"})
    CHECK(seen.contains(name));
}

TEST_CASE("simulated: they agree with a payment provider, in three shards") {
  CHECK(simulate({.payments = true, .shards = 3}, 8).contains("CheckoutPartlyRefunded"));
}

TEST_CASE("simulated: they agree in a cluster") { CHECK(simulate({.nodes = 3}, 3).contains("ReceiptIssued")); }

}  // namespace crema::cafeteria::simulation_test
