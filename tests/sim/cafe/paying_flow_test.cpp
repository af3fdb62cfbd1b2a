// The whole café with a payment provider, on a node in virtual time. The test acts as the provider.
#include <algorithm>
#include <catch2/catch.hpp>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include <crema/payments.hpp>
#include <crema/testing/test_node.hpp>
#include "examples/cafe/src/adjustment.hpp"
#include "examples/cafe/src/counter.hpp"
#include "examples/cafe/src/customercenter.hpp"
#include "examples/cafe/src/report.hpp"
#include "examples/cafe/src/reversal.hpp"
#include "examples/cafe/src/system.hpp"
#include "examples/cafe/tests/samples.hpp"
#include "modules/payments/checkout.hpp"
#include "tests/behaviors/failing_transactions.hpp"

namespace cafe::paying_flow_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

const node_options with_stripe{.settings = {{"payment.provider", std::string("stripe")}},
                               .secrets = {{"stripe", {{"apiKey", "sk_test"}, {"webhookSecret", "whsec_test"}}}}};

// Takes money whenever a customer wants to pay, also for a page that it has closed. A session and its payment have the order's id as
// their id.
class provider {
 public:
  explicit provider(test_node& node) : node_(node) {
    node.answer_calls("stripe", [this](const http_request& r) { return http_response{200, {}, respond(r).dump()}; });
  }

  std::map<std::uint64_t, std::int64_t> charged, refunded;

  void take_money(std::uint64_t id) {
    const auto c = node_.row<payments::checkout>(id);
    charged[id] = c.price.amount;
    const payments::provider_statement paid{
        payments::statement_source::webhook, c.provider, c.reference, std::to_string(id), std::to_string(id),
        payments::session_state::paid,       c.price};
    node_.send(id, payments::note_statement{paid});
  }

 private:
  json respond(const http_request& r) {
    const http_request form{r.method, "?" + r.body};
    const std::string sessions = "/v1/checkout/sessions";
    if (r.target == sessions) return session(node_.rows<payments::checkout>().rbegin()->first, false);
    if (r.target.starts_with(sessions + "/"))
      return session(std::stoull(r.target.substr(sessions.size() + 1)), r.target.ends_with("/expire"));
    if (r.target.starts_with("/v1/disputes")) return {{"data", json::array()}};
    if (r.method == "GET") return {{"data", refunds_.value(r.query("payment_intent").value_or(""), json::array())}, {"has_more", false}};
    const auto id = form.query("payment_intent").value(), key = form.query("metadata[crema_refund]").value();
    const auto amount = std::stoll(form.query("amount").value());
    refunded[std::stoull(id)] += amount;
    return refunds_[id].emplace_back(json{{"id", key},
                                          {"status", "succeeded"},
                                          {"payment_intent", id},
                                          {"amount", amount},
                                          {"currency", "krw"},
                                          {"metadata", {{"crema_refund", key}}}});
  }
  json session(std::uint64_t id, bool expires) const {
    const auto c = node_.row<payments::checkout>(id);
    const auto* const unpaid_status = expires ? "expired" : "open";
    return {{"id", std::to_string(id)},
            {"payment_intent", std::to_string(id)},
            {"client_reference_id", c.reference},
            {"status", charged.contains(id) ? "complete" : unpaid_status},
            {"payment_status", charged.contains(id) ? "paid" : "unpaid"},
            {"amount_total", c.price.amount},
            {"currency", "krw"},
            {"url", "https://pay.example/"}};
  }

  test_node& node_;
  json refunds_ = json::object();  // by payment
};

void open_cafe(test_node& node) {
  node.create(compose<set_up_shop>(dal));
  node.create(compose<add_product>(coffee));
}

// Messages wait for a stopped context, so that payments, cancels and the expiry overtake them.
void act_at_random(test_node& node, provider& stripe, std::uint64_t id, rng& random) {
  for (const auto* context : {"order", "drink", "till"}) {
    if (random.one_in(2)) node.stop_context(context);
    for (int step = 0; step < 2; ++step) {
      if (random.one_in(4)) stripe.take_money(id);
      if (random.one_in(4)) (void)node.try_send(id, cancel_order{});
      if (random.one_in(3)) (void)node.try_send(id, compose<void_order>(required_reason{"Wrong order"}, language{}));
      if (random.one_in(10)) node.advance(20min);
    }
    node.start_context(context);
  }
}

// Returns how the order has ended.
std::string check_order(const test_node& node, provider& stripe, std::uint64_t id, const order& o) {
  INFO("order " << id);
  const auto was_paid = std::ranges::count_if(node.events<ordered>(), [&](const auto& e) { return e.id == id; });
  const bool was_charged = stripe.charged.contains(id), is_valid = o.status == order_status::ordered;
  CHECK((was_charged ? stripe.charged[id] : 0) - stripe.refunded[id] == (is_valid ? o.amt.amount : 0));
  CHECK(node.rows<drink>().contains(id) == (was_paid == 1));
  const auto confirms = [&](const notification& n) { return n.about_id == std::int64_t(id) && n.text.starts_with("Your receipt"); };
  CHECK(std::ranges::count_if(node.notifications(), confirms) == was_paid);
  CHECK(o.refund == (was_charged && !is_valid ? std::optional(refund_state::refunded) : std::nullopt));
  const auto page = node.row<mypage>(id);
  CHECK((page.refund == o.refund && !page.payment_url && !o.payment_url));
  CHECK((is_valid || literal_of(page.status) == literal_of(o.status)));
  return std::string(literal_of(o.status)) + (o.refunded ? " by a void" : "") + (o.refund ? ", refunded" : "");
}

}  // namespace

TEST_CASE("paying: provider and receipts agree on what is refunded, wherever that began") {
  test_node node(declare(), with_stripe);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  stripe.take_money(id);
  const auto one_back = compose<refund_order>(required_reason{"Spilled"}, refund_request{std::vector<refund_item>{{0, 1}}}, language{});
  std::int64_t due = 1000;

  SECTION("voided") { node.send(id, compose<void_order>(required_reason{"Wrong order"}, language{})); }
  SECTION("at the provider, before it is made") { node.send(id, payments::refund_checkout{}); }
  SECTION("after it is made") {
    node.send(id, receipt_drink{});
    node.send(id, finish_drink{});
    SECTION("at the provider") { node.send(id, payments::refund_checkout{}); }
    SECTION("one line, then the rest at the provider") {
      node.send(id, one_back);
      CHECK(stripe.refunded[id] == 500);
      CHECK_THAT(node.notifications().back().text, Catch::Contains("Your refund receipt") && Catch::Contains("Total: -500 KRW"));
      node.send(id, payments::refund_checkout{});
    }
    SECTION("a part at the provider, and a line in addition") {
      node.send(id, payments::refund_checkout{200});
      CHECK(node.row<mypage>(id).refund_amt.value().amount == 200);
      node.send(id, one_back);
      due = 700;
    }
  }
  const auto o = node.row<order>(id);
  std::int64_t kept = 0;
  for (const auto& [row_id, r] : node.rows<test_receipt_row>()) kept += r.amt.amount;
  CHECK(stripe.refunded[id] == due);
  CHECK(kept == 1000 - due);
  CHECK(o.refund == refund_state::refunded);
  CHECK(o.refund_amt.value().amount == due);
}

TEST_CASE("paying: the resolution of an open item reaches the till") {
  auto options = with_stripe;
  options.settings["payment.mode"] = std::string("live");
  test_node node(declare(), options);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  stripe.take_money(id);
  const auto c = node.row<payments::checkout>(id);
  payments::provider_statement told{payments::statement_source::list, c.provider, c.reference, "", c.payment_id,
                                    payments::session_state::paid,    c.price};
  // Returns the till's sales, refunds and cash.
  const auto resolve = [&](payments::item_resolution chosen) {
    node.send(id, payments::note_statement{told});
    const auto items = node.rows<payments::open_item_row>();
    REQUIRE(items.size() == 1);
    const auto& item = items.begin()->second;
    node.send(static_cast<std::uint64_t>(item.aggregate_id),
              compose<payments::resolve_item>(payments::resolution_request{item.kind, item.amount, chosen}));
    const auto t = node.row<till>(till_number);
    CHECK(t.pickups_today == 1);
    std::int64_t listed = 0;
    for (const auto& [row_id, r] : node.rows<reversal>()) listed += r.amt.amount;
    CHECK(listed == t.refunds.amount);
    return std::vector{t.sales.amount, t.refunds.amount, (t.cash_expected - t.cash_float).amount};
  };
  using amounts = std::vector<std::int64_t>;
  SECTION("a dispute, which is then won") {
    told.disputes = {{"du_1", 1000, 1000, payments::dispute_status::needs_response, 1}};
    CHECK(resolve(payments::item_resolution::accept) == amounts{1000, 1000, 0});
    told.disputes = {{"du_1", 1000, 0, payments::dispute_status::won, 2}};
    CHECK(resolve(payments::item_resolution::accept) == amounts{1000, 0, 0});
  }
  SECTION("a dispute, which is then offset against a void") {
    told.disputes = {{"du_1", 1000, 1000, payments::dispute_status::lost, 1}};
    resolve(payments::item_resolution::accept);
    node.send(id, compose<void_order>(required_reason{"Wrong order"}, language{}));
    CHECK(resolve(payments::item_resolution::offset) == amounts{1000, 1000, 0});
  }
  SECTION("a dispute after a void, which is a loss") {
    node.send(id, compose<void_order>(required_reason{"Wrong order"}, language{}));
    told.disputes = {{"du_1", 1000, 1000, payments::dispute_status::lost, 1}};
    CHECK(resolve(payments::item_resolution::accept) == amounts{1000, 1000, 0});
    CHECK(node.rows<non_sale_row>().at(1).amt.amount == -1000);
  }
  SECTION("a payment in another currency") {
    told.payment_id = "pi_foreign";
    told.price = {2500, "USD"};
    CHECK(resolve(payments::item_resolution::accept) == amounts{1000, 0, 0});
    CHECK((node.rows<non_sale_row>().at(1).amt == told.price && node.rows<closed_day>().empty()));
  }
  SECTION("a refund in the dashboard of a drink that is made") {
    node.send(id, receipt_drink{});
    node.send(id, finish_drink{});
    told.refunds = {{.provider_id = "re_9", .amount = 1000, .status = payments::refund_status::succeeded}};
    CHECK(resolve(payments::item_resolution::accept) == amounts{1000, 1000, 0});
    CHECK((node.row<drink>(id).status == drink_status::drink_canceled && node.row<order>(id).status == order_status::ordered));
  }
  SECTION("a payment without an order") {
    told.payment_id = "pi_lost";
    CHECK(resolve(payments::item_resolution::accept) == amounts{2000, 0, 0});
  }
  SECTION("a failed refund that is paid at the counter") {
    node.send(id, payments::refund_checkout{300});
    told.refunds = node.row<payments::checkout>(id).refunds;
    told.refunds.at(0).status = payments::refund_status::failed;
    CHECK(resolve(payments::item_resolution::waive) == amounts{1000, 300, -300});
  }
  CHECK(node.rows<payments::open_item_row>().empty());
  CHECK(node.create(two_coffees) == id + 1);
  node.verify();
}

TEST_CASE("paying: an adjustment has the tax of what is left of the order, and its reversal the same tax") {
  order o{};
  o.lines = with_tax({{.qty = 1, .amt = {4400, "KRW"}, .tax_rate = decimal{10}}, {.qty = 1, .amt = {4400, "KRW"}}});
  o.amt = total_of(o.lines);
  const auto tax_of = [&](std::int64_t amount) {
    adjust_order c{};
    c.adjustment = {amount, "KRW"};
    const auto e = *decide(o, c, given{})->events.at(0).as<order_adjusted>();
    evolve(o, e);
    return total_of(spread_over(e.weights, e.adjustment), &line::tax).amount;
  };
  CHECK(tax_of(-2200) == -100);
  take_back(o.lines[0], 1);
  CHECK(tax_of(2200) == 100);
  CHECK(tax_of(-4400) == 0);
}

TEST_CASE("paying: only live money is a sale") {
  const bool is_live = GENERATE(false, true);
  auto options = with_stripe;
  options.settings["payment.mode"] = std::string(is_live ? "live" : "test");
  test_node node(declare(), options);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  stripe.take_money(id);
  CHECK(node.row<drink>(id).payment_mode == (is_live ? payments::payment_mode::live : payments::payment_mode::test));
  const auto today = node.row<till>(till_number);
  CHECK(today.sales.amount == (is_live ? 1000 : 0));
  CHECK(today.test_payments.value_or(money{}).amount == (is_live ? 0 : 1000));
  CHECK(node.rows<daily_sale>().size() == (is_live ? 1U : 0U));
  CHECK((node.notifications().back().text.find("Test mode") == std::string::npos) == is_live);
}

TEST_CASE("paying: an online payment that races with cash is refunded, and the sale stands") {
  test_node node(declare(), with_stripe);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  node.send(id, compose<pay_order>(pay_order{}, tender{payment_method::cash}, amt{two_coffees.amt}));
  stripe.take_money(id);
  CHECK(stripe.refunded[id] == 1000);
  CHECK(node.row<order>(id).status == order_status::ordered);
  const auto today = node.row<till>(till_number);
  CHECK((today.sales.amount == 1000 && today.refunds.amount == 0 && !today.test_payments));
  node.verify();
}

TEST_CASE("paying: an order that is refunded at the provider before it has its receipt does not stay on the board") {
  test_node node(declare(), with_stripe);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  node.stop_context("till");
  stripe.take_money(id);
  node.send(id, payments::refund_checkout{});
  REQUIRE(node.row<order>(id).status == order_status::order_canceled);
  node.start_context("till");
  CHECK(node.row<drink>(id).status == drink_status::drink_canceled);
  CHECK(node.row<till>(till_number).unmade.empty());
  node.verify();
}

TEST_CASE("paying: for any timing of payments and cancels, the provider keeps only the money of valid orders") {
  std::set<std::string> ends;
  const auto [first, last] = seeds(30);
  for (auto seed = first; seed <= last; ++seed) {
    INFO("CREMA_SEEDS=" << seed);
    rng random(seed);
    test_node node(with_failing_transaction<place_order>(declare()), with_stripe);
    provider stripe(node);
    open_cafe(node);
    for (int i = 0; i < 8; ++i) {
      const auto calls_before = node.calls_to("stripe").size();
      if (const auto id = node.try_create(two_coffees)) {
        node.advance(1s);  // the rate limit may delay the page
        act_at_random(node, stripe, *id, random);
      } else {
        CHECK(node.calls_to("stripe").size() == calls_before);
        ends.insert("rejected");
      }
    }
    node.advance(1h);
    node.verify();
    for (const auto& [id, o] : node.rows<order>()) ends.insert(check_order(node, stripe, id, o));
  }
  if (first != last)
    CHECK(ends == std::set<std::string>{"rejected", "Ordered", "Expired", "Expired, refunded", "OrderCanceled", "OrderCanceled, refunded",
                                        "OrderCanceled by a void, refunded"});
}

}  // namespace cafe::paying_flow_test
