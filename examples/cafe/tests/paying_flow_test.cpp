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
#include "examples/cafe/src/counter.hpp"
#include "examples/cafe/src/customercenter.hpp"
#include "examples/cafe/src/system.hpp"
#include "examples/cafe/tests/samples.hpp"
#include "modules/payments/checkout.hpp"
#include "tests/behaviors/failing_chains.hpp"

namespace cafe::paying_flow_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

const node_options with_stripe{.settings = {{"payment.provider", std::string("stripe")}},
                               .secrets = {{"stripe", {{"apiKey", "sk_test"}, {"webhookSecret", "whsec_test"}}}}};

// Takes money whenever a customer wants to pay, also for a page that it has closed. A session and its payment have the order's number as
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
      if (random.one_in(3)) (void)node.try_send(id, receipt_drink{});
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
  const auto confirms = [&](const notification& n) { return n.number == std::int64_t(id) && n.text.starts_with("Your receipt"); };
  CHECK(std::ranges::count_if(node.notifications(), confirms) == was_paid);
  CHECK(o.refund == (was_charged && !is_valid ? std::optional(refund_state::refunded) : std::nullopt));
  const auto page = node.row<mypage>(id);
  CHECK((page.refund == o.refund && !page.payment_url && !o.payment_url));
  CHECK((is_valid || literal_of(page.status) == literal_of(o.status)));
  return std::string(literal_of(o.status)) + (o.cancel_attempt > 0 ? " after a cancel" : "") + (o.refund ? ", refunded" : "");
}

}  // namespace

TEST_CASE("paying: provider and receipts agree on what is refunded, wherever that began") {
  test_node node(declare(), with_stripe);
  provider stripe(node);
  open_cafe(node);
  const auto id = node.create(two_coffees);
  stripe.take_money(id);
  const auto one_back = compose<refund_order>(refund_request{"Spilled", {{{0, 1}}}}, language{});
  std::int64_t due = 1000;

  SECTION("voided") { node.send(id, void_order{}); }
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
    SECTION("a part at the provider, which the line's refund includes") {
      node.send(id, payments::refund_checkout{200});
      CHECK(node.row<mypage>(id).refund_amt.value().amount == 200);
      node.send(id, one_back);
      due = 500;
    }
  }
  const auto o = node.row<order>(id);
  std::int64_t kept = 0;
  for (const auto& r : o.receipts) kept += r.amt.amount;
  CHECK(stripe.refunded[id] == due);
  CHECK(kept == 1000 - due);
  CHECK(o.refund == refund_state::refunded);
  CHECK(o.refund_amt.value().amount == due);
}

TEST_CASE("paying: for any timing of payments and cancels, the provider keeps only the money of valid orders") {
  std::set<std::string> ends;
  const auto [first, last] = seeds(30);
  for (auto seed = first; seed <= last; ++seed) {
    INFO("CREMA_SEEDS=" << seed);
    rng random(seed);
    test_node node(with_failing_chain<place_order>(declare()), with_stripe);
    provider stripe(node);
    open_cafe(node);
    for (int i = 0; i < 8; ++i) {
      const auto calls_before = node.calls_to("stripe").size();
      if (const auto id = node.try_create(two_coffees)) {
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
    CHECK(ends == std::set<std::string>{"rejected", "Ordered", "Ordered after a cancel", "Expired", "Expired, refunded", "OrderCanceled",
                                        "OrderCanceled, refunded", "OrderCanceled after a cancel, refunded"});
}

}  // namespace cafe::paying_flow_test
