#include "tests/sim/cafe/workload.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <crema/payments/testing.hpp>
#include "examples/cafe/src/customercenter.hpp"
#include "examples/cafe/src/report.hpp"
#include "examples/cafe/src/system.hpp"
#include "tests/sim/cafe/payment_canaries.hpp"

namespace cafe {

using namespace sim;
using http::method;
using nlohmann::json;
using testing::rng;

namespace {

constexpr std::uint64_t cup = 4300, shot = 550;

json in_won(std::uint64_t amount) { return {{"amount", amount}, {"currency", "KRW"}}; }

std::vector<client_operation> opening() {
  std::vector<client_operation> all{{method::post, "/shops", {{"name", "Dal"}, {"currency", "KRW"}, {"cashFloat", in_won(50'000)}}}};
  for (const auto rate : {0.0, 7.7, 10.0})
    all.push_back({method::post,
                   "/products",
                   {{"productName", std::to_string(rate)},
                    {"price", in_won(cup)},
                    {"taxRate", rate},
                    {"takeAwayTaxRate", rate / 2},
                    {"readyMade", rate == 0},
                    {"options", {{{"name", "shot"}, {"price", in_won(shot)}}}}}});
  return all;
}

// Most have the same total, so that `pay` can name it.
json some_basket(rng& random, const client_knowledge& known) {
  const auto count = random.one_in(3) ? 1 + random.below(3) : 2;
  return {{"lines",
           {{{"productId", known.some("products", random)}, {"qty", count}},
            {{"productId", known.some("products", random)}, {"qty", 1}, {"options", {"shot"}}}}},
          {"dining", random.one_in(2) ? "EatIn" : "TakeAway"},
          {"amt", in_won((count + 1) * cup + shot)}};
}

// Each request has its own e-mail address, so that a duplicate order is detectable.
client_operation new_order(rng& random, const client_knowledge& known) {
  auto body = some_basket(random, known);
  body["email"] = std::to_string(known.asked) + "@example.com";
  if (!random.one_in(3)) body["phoneNumber"] = "010" + std::to_string(random.below(3));
  return {method::post, "/orders", body};
}

client_operation next(rng& random, const client_knowledge& known) {
  const auto some_id = std::to_string(known.some("orders", random)), path = "/orders/" + some_id;
  const auto kind = random.below(22);
  if (kind < 7) return {method::patch, "/drinks/" + some_id, {{"status", kind < 3 ? "Receipted" : "Made"}}};
  switch (kind) {
    case 7: return {method::patch, path, {{"status", "OrderCanceled"}}};
    case 8: return {method::post, path + "/void", {{"reason", "Wrong order"}}};
    case 9: return {method::post, path + "/amend", some_basket(random, known)};
    case 10: return {method::post, path + "/pay", {{"paymentMethod", "Cash"}, {"amt", in_won(3 * cup + shot)}}};
    case 11:
    case 12: return {method::post, path + "/refund", {{"reason", "Spilled"}, {"lines", {{{"line", 0}, {"qty", 1}}}}}};
    case 13: return {method::post, path + "/refund", {{"reason", "Cold"}, {"alreadyRefunded", in_won(random.below(2) * cup)}}};
    case 14: return {method::post, "/tills/1/close", {{"day", "2021-02-25"}, {"cashCounted", in_won(0)}}};
    case 15: return {method::patch, "/drinks/" + some_id, {{"status", random.one_in(2) ? "PaymentApproved" : "HandedOver"}}};
    case 16: return {method::post, "/drinks/" + some_id + "/reopen", json::object()};
    default: break;
  }
  auto placing = new_order(random, known);
  if (!random.one_in(4)) placing.body["paymentMethod"] = std::array{"Cash", "Terminal", "Counter"}[random.below(3)];
  return placing;
}

// More cancels and voids, since each races with a payment or leads to a refund.
client_operation next_with_provider(rng& random, const client_knowledge& known) {
  const auto path = "/orders/" + std::to_string(known.some("orders", random));
  if (random.one_in(16)) return {method::patch, path, {{"status", "OrderCanceled"}}};
  if (random.one_in(10)) return {method::post, path + "/void", {{"reason", "Wrong order"}}};
  return random.one_in(3) ? new_order(random, known) : next(random, known);
}

struct sums {
  std::int64_t amt = 0, tax = 0;
  void add(const money& gross, const money& included) { *this = {amt + gross.amount, tax + included.amount}; }
  bool operator==(const sums&) const = default;
};

void check_days(const final_state& end, violations& found) {
  std::map<calendar_date, sums> by_receipts, by_till, by_report;
  std::map<calendar_date, std::int64_t> pickups;
  std::map<std::int64_t, money> cash_up_to;  // by receipt number
  std::set<std::int64_t> sold;
  std::int64_t number = 0;
  for (const auto& [id, r] : end.view<receipt_row>("receipt")) {
    found.expect(r.number == ++number, "receipt ", number, " is missing");
    found.expect(r.is_adjustment || !sold.insert(r.order_id).second || r.pickup_number == ++pickups[r.day], "receipt ", number,
                 " has a wrong pickup number");
    by_receipts[r.day].add(r.amt, r.tax);
    cash_up_to[r.number] = cash_up_to[r.number - 1] + (r.method == payment_method::cash ? r.amt : money{});
  }
  const auto count = [&](const day_totals& d) {
    if (d.first_receipt != 0) by_till[d.day].add(d.sales - d.refunds, d.tax);
    found.expect(d.cash_expected == d.cash_float + cash_up_to[d.last_receipt] - cash_up_to[d.first_receipt - 1], "the drawer of ",
                 d.day.yyyymmdd, " is wrong");
  };
  for (const auto& [id, d] : end.view<closed_day>("closedDay")) count(d);
  for (const auto& [id, t] : end.rows<till>("till")) count(t);
  for (const auto& [id, d] : end.view<daily_sale>("dailySale")) by_report[*d.day].add(d.sum_amt, d.tax);
  found.expect(by_till == by_receipts, "the days are not the sums of their receipts");
  found.expect(by_report == by_receipts, "the report is not the sum of the receipts");
}

void check_orders(const final_state& end, violations& found) {
  const auto drinks = end.rows<drink>("drink");
  std::set<std::int64_t> open, listed;
  for (const auto& [id, o] : end.rows<order>("order")) {
    const bool stands = o.status == order_status::ordered;
    auto left = o.lines;
    const auto rest = stands ? take_back_rest(left) : line_list();
    sums balance;
    balance.add(total_of(rest), total_of(rest, &line::tax));
    for (const auto& r : o.receipts) balance.add(r.amt, r.tax);
    found.expect(balance == sums{} && !is_pending(o), "order ", id, " is not the sum of its receipts");
    const auto is = [&, id = id](drink_status wanted) { return drinks.contains(id) && drinks.at(id).status == wanted; };
    const bool has_drink = stands && (!rest.empty() || is(drink_status::handed_over));
    found.expect(has_drink == (drinks.contains(id) && !is(drink_status::drink_canceled)), "order ", id, " and its drink disagree");
    if (!has_drink) continue;
    const auto& d = drinks.at(id);
    found.expect(is(drink_status::handed_over) || total_of(d.lines, &line::refunded_qty) == total_of(o.lines, &line::refunded_qty),
                 "drink ", id, " does not show its refunds");
    found.expect(total_of(d.lines) == o.amt && d.pickup_number == o.pickup_number, "drink ", id, " is not what was ordered");
    if (d.status != drink_status::made && d.status != drink_status::handed_over) open.insert(d.order_id);
  }
  for (const auto& [id, t] : end.rows<till>("till")) {
    for (const auto& o : t.unmade) listed.insert(o.order_id);
    found.expect(std::ranges::includes(open, listed) && std::ssize(listed) + t.unlisted == std::ssize(open) && t.unpaid.empty(),
                 "the till lists other orders than are open");
  }
}

void check_pages(const final_state& end, violations& found) {
  const auto drinks = end.rows<drink>("drink");
  const auto pages = end.view<mypage>("mypage");
  for (const auto& [id, o] : end.rows<order>("order")) {
    const auto& page = pages.at(id);
    const bool is_begun = o.status == order_status::ordered && drinks.at(id).status != drink_status::payment_approved;
    const bool is_all_refunded = is_begun && drinks.at(id).status == drink_status::drink_canceled;
    const auto shown = is_all_refunded ? literal_of(order_status::order_canceled)
                       : is_begun      ? literal_of(drinks.at(id).status)
                                       : literal_of(o.status);
    found.expect(literal_of(page.status) == shown && page.amt == o.amt && page.refunded == o.refunded, "mypage ", id,
                 " does not show its order");
  }
}

std::map<std::uint64_t, std::int64_t> paid_online(const testing::system_data& end) {
  std::map<std::uint64_t, std::int64_t> prices;
  for (const auto& [id, o] : end.rows<order>())
    if (o.status == order_status::ordered && o.method == payment_method::provider) prices[id] = o.amt.amount;
  return prices;
}

std::map<std::uint64_t, std::int64_t> online_receipts(const testing::system_data& end) {
  std::map<std::uint64_t, std::int64_t> by_order;
  for (const auto& [id, r] : end.rows<receipt_row>())
    if (r.method == payment_method::provider) by_order[static_cast<std::uint64_t>(r.order_id)] += r.amt.amount;
  for (const auto& [id, n] : end.rows<non_sale_row>()) by_order[static_cast<std::uint64_t>(n.order_id)] += n.amt.amount;
  return by_order;
}

void check_requests(const final_state& end, violations& found) {
  std::map<std::string, int> orders_by_address;
  for (const auto& [id, o] : end.rows<order>("order")) found.expect(++orders_by_address[o.email] == 1, "order ", id, " is a duplicate");
  for (const auto* a : end.granted(method::post, "orders"))
    if (a->path == "/orders")
      found.expect(orders_by_address.contains(a->body["email"].get<std::string>()), "the order of request ", a->number, " is lost");
}

void check_all(const final_state& end, violations& found) {
  check_days(end, found);
  check_orders(end, found);
  check_pages(end, found);
  check_requests(end, found);
}

}  // namespace

workload counter_workload() {
  workload s{"cafe", &declare, [](system_settings&, rng&) {}, opening(), next, check_all};
  s.timers_run_for = std::chrono::days(400);
  return s;
}

workload paying_workload() {
  auto s = counter_workload();
  const auto providers = payments::fake_providers(paid_online, online_receipts);
  s.configure_system = [choices = providers.settings](system_settings& settings, rng& random) {
    for (const auto& [name, one_of] : choices) settings[name] = one_of[random.below(one_of.size())];
    settings["payment.mode"] = std::string("live");  // test money is not in the till's totals
  };
  s.next = next_with_provider;
  s.services = providers.fakes;
  s.costly_event = &type_of<payments::checkout_paid>();
  s.canaries = payment_canaries();
  return s;
}

}  // namespace cafe
