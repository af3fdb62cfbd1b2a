// The cafeteria with a payment provider: the order's rules, and the whole system (board.hpp). The test acts as the provider.
#include <catch2/catch.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <crema/payments.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/counter.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/shop.hpp"
#include "payments/checkout.hpp"
#include "tests/behaviors/board.hpp"

namespace crema::cafeteria::paying_test {

using namespace crema::testing;

namespace {

const place_order two_coffees{"01033132570", "coffee", 2, 1000};
const auto was_requested = compose<payment_requested>(two_coffees, create_time{default_time}, status{order_status::awaiting_payment});
const auto was_ready = compose<payment_page_ready>(was_requested, payment_url{"https://pay.example/1"});
const auto was_ordered = compose<ordered>(was_requested, status{order_status::ordered});

order_closed closed_as(order_status end) { return compose<order_closed>(was_requested, status{end}); }

aggregate_fixture<order> with_provider() {
  return aggregate_fixture<order>().with_settings(defaults_of(cafeteria())).where("payment.provider", std::string("stripe"));
}
aggregate_fixture<order> waiting() { return with_provider().followed_by(was_requested).followed_by(was_ready); }

enum : std::uint16_t { in_order, in_payment, in_drink };

// Takes money whenever a customer wants to pay, also for a page that it has closed.
class provider {
 public:
  explicit provider(board& b) : b_(b), in_checkout_(b.system().context_named("checkout").index) {}

  std::map<std::uint64_t, std::int64_t> charged, refunded;

  void answer_calls() {
    for (; !b_.calls.empty(); b_.calls.pop_front()) {
      const auto& c = b_.calls.front();
      auto told = statement_of(c.id);
      if (c.call.as<payments::create_session>() != nullptr) {
        told.source = payments::statement_source::create;
        told.state = payments::session_state::open;
        pages_.insert(c.id);
      } else if (const auto* asked = c.call.as<payments::create_refund>()) {
        auto& made = told.refunds.emplace_back(asked->refund);
        made.provider_id = made.key;
        made.status = payments::refund_status::succeeded;
        refunded[c.id] += made.amount;
      } else if (c.call.as<payments::close_session>() != nullptr && !charged.contains(c.id)) {
        told.state = payments::session_state::expired;
      }
      b_.reply(c, value::of(payments::note_statement{told}));
    }
  }
  void take_money(std::uint64_t id) {
    if (!pages_.contains(id)) return;
    charged[id] = statement_of(id).price.amount;
    auto told = statement_of(id);
    told.source = payments::statement_source::webhook;
    b_.reply({{in_checkout_, std::to_string(id)}, id}, value::of(payments::note_statement{told}));
  }

 private:
  payments::provider_statement statement_of(std::uint64_t id) const {
    const auto& s = *b_.state<payments::checkout>(in_checkout_, id);
    const bool is_paid = charged.contains(id);
    return {payments::statement_source::fetch,
            s.provider,
            s.reference,
            "session",
            is_paid ? "payment" : "",
            is_paid ? payments::session_state::paid : payments::session_state::open,
            s.price,
            "https://pay.example/"};
  }

  board& b_;
  const std::uint16_t in_checkout_;
  std::set<std::uint64_t> pages_;
};

// Returns how the order has ended.
std::string check_order(const board& b, provider& money, std::uint64_t id) {
  INFO("order " << id);
  const auto* o = b.state<order>(in_order, id);
  const auto count_of = [&](const auto& all, auto is_it) { return std::ranges::count_if(all, is_it); };
  const auto was_paid = count_of(b.recorded<ordered>(), [&](const auto& h) { return h.id == id; });
  const bool was_charged = money.charged.contains(id), stands = o != nullptr && o->status == order_status::ordered;
  CHECK((was_charged ? money.charged[id] : 0) - money.refunded[id] == (stands ? o->amt : 0));
  CHECK((b.state<payment>(in_payment, id) != nullptr) == (was_paid == 1));
  CHECK((b.state<drink>(in_drink, id) != nullptr) == (was_paid == 1));
  CHECK(count_of(b.told, [&](const auto& n) { return n.number == std::int64_t(id) && n.status == "Ordered"; }) == was_paid);
  if (o == nullptr) return "refused";
  CHECK(o->refund == (was_charged && !stands ? std::optional(refund_state::refunded) : std::nullopt));
  const auto page = b.row<mypage>(0, id).value();
  CHECK((page.refund == o->refund && !page.payment_url && !o->payment_url));
  CHECK((stands || literal_of(page.status) == literal_of(o->status)));
  return std::string(literal_of(o->status)) + (o->cancel_attempt > 0 ? " after a cancel" : "") + (o->refund ? ", refunded" : "");
}

}  // namespace

TEST_CASE("paying: given a provider, when an order is placed, then it asks for a checkout in the shop's currency, and waits") {
  const auto price_of = [](const aggregate_fixture<order>& h) {
    return as<payments::open_checkout>(asked(h.when(two_coffees)).command).price;
  };
  CHECK(price_of(with_provider().in_currency("KRW")) == money{1000, "KRW"});
  CHECK(price_of(with_provider().in_currency("KRW").with_reference(shop{std::nullopt, "EUR"})) == money{1000, "EUR"});
  with_provider().when(two_coffees).then_rejected(rejection_kind::conflict);
  with_provider().in_currency("KRW").when(compose<place_order>(two_coffees, amt{1})).then_rejected(rejection_kind::invalid, "amt");
  with_provider().in_currency("KRW").with(payments::checkout_requested{}).when(two_coffees).then(was_requested);
}

TEST_CASE("paying: an order is pending until it has its page, and shows the page only while it waits") {
  const auto requested = with_provider().followed_by(was_requested);
  CHECK(is_pending(requested.state));
  requested.when(show_payment_page{"https://pay.example/1"}).then(was_ready);
  CHECK_FALSE(is_pending(waiting().state));
  for (const auto& ended : {waiting().followed_by(was_ordered), waiting().followed_by(closed_as(order_status::expired))}) {
    CHECK_FALSE(ended.state.payment_url);
    CHECK_FALSE(is_pending(ended.state));
    ended.when(show_payment_page{"https://pay.example/2"}).then_nothing();
  }
}

TEST_CASE("paying: only an order that waits is confirmed by its payment") {
  const auto pay = compose<approve_payment>(order_id{11}, two_coffees, has_checkout{true});
  waiting().when(confirm_order{}).then_asks(pay, void_payment{11});
  CHECK(as<order_closed>(waiting().when(confirm_order{})->if_rejected.at(0)).status == order_status::order_canceled);
  waiting().with(payment_approved{}).when(confirm_order{}).then(was_ordered);
  waiting().followed_by(was_ordered).when(confirm_order{}).then_nothing();
  waiting().followed_by(closed_as(order_status::order_canceled)).when(confirm_order{}).then_nothing();
}

TEST_CASE("paying: an unpaid order ends once") {
  waiting().when(cancel_order{}).then(closed_as(order_status::order_canceled));
  waiting().when(close_order{payments::checkout_status::expired}).then(closed_as(order_status::expired));
  waiting().when(close_order{payments::checkout_status::failed}).then(closed_as(order_status::payment_failed));
  const auto canceled = waiting().followed_by(closed_as(order_status::order_canceled));
  canceled.when(cancel_order{}).then_nothing();
  canceled.when(close_order{payments::checkout_status::canceled}).then_nothing();
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_order{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("paying: an order shows a refund only if it is no longer valid") {
  const note_refund done{refund_state::refunded};
  const auto expired = waiting().followed_by(closed_as(order_status::expired));
  const auto was_refunded = compose<refund_changed>(closed_as(order_status::expired), done);
  expired.when(done).then(was_refunded);
  expired.followed_by(was_refunded).when(done).then_nothing();
  waiting().followed_by(was_ordered).when(done).then_nothing();
}

TEST_CASE("paying: given a valid order, when it is fully refunded, then it is canceled") {
  CHECK(policy_command_names(cafeteria(), payments::checkout_refunded{}) ==
        std::vector<std::string>{"cancel_refunded_order", "note_refund"});
  CHECK(only<order_canceled>(waiting().followed_by(was_ordered).when(cancel_refunded_order{})).cancel_attempt == 1);
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_refunded_order{}).then_nothing();
}

TEST_CASE("paying: a canceled payment is refunded only if the provider took it, and not when its chain is undone") {
  const auto refunds = [](bool at_provider, bool is_undo) {
    const auto e = compose<payment_canceled>(payment_canceled{}, has_checkout{at_provider}, voided{is_undo});
    return std::ranges::count(policy_command_names(cafeteria(), e), "cancel_checkout");
  };
  CHECK(refunds(true, false) == 1);
  CHECK(refunds(true, true) == 0);
  CHECK(refunds(false, false) == 0);
}

TEST_CASE("paying: given an order with lines, then provider and receipts agree on what is refunded, wherever that began") {
  board b(cafeteria());
  rng random(1);
  b.set("payment.provider", std::string("stripe"));
  provider money(b);
  b.is_time_stopped = true;
  const auto tell = [&](const char* context, auto command, std::uint64_t id = 1) {
    if (const auto why = b.tell(b.system().context_named(context).index, id, value::of(command))) FAIL(why->detail);
    do money.answer_calls();
    while (b.deliver_one(random));
  };
  tell("shop", compose<set_up_shop>(shop_facts{.currency = "KRW", .name = "Dal"}), 0);
  tell("order", two_coffees);
  money.take_money(1);
  tell("checkout", payments::poll_checkout{});
  const auto one_back = compose<refund_order>(refund_request{"Spilled", {{{0, 1}}}}, language{});
  std::int64_t due = 1000;

  SECTION("voided") { tell("order", void_order{}); }
  SECTION("at the provider, before it is made") { tell("checkout", payments::refund_checkout{}); }
  SECTION("after it is made") {
    tell("drink", receipt_drink{});
    tell("drink", finish_drink{});
    SECTION("at the provider") { tell("checkout", payments::refund_checkout{}); }
    SECTION("one line, then the rest at the provider") {
      tell("order", one_back);
      CHECK(money.refunded[1] == 500);
      tell("checkout", payments::refund_checkout{});
    }
    SECTION("a part at the provider, which the line's refund includes") {
      tell("checkout", payments::refund_checkout{200});
      tell("order", one_back);
      due = 500;
    }
  }
  const auto& o = *b.state<order>(in_order, 1);
  std::int64_t kept = 0;
  for (const auto& r : o.receipts.value()) kept += r.amt;
  CHECK(money.refunded[1] == due);
  CHECK(kept == 1000 - due);
  CHECK(o.refund == refund_state::refunded);
}

TEST_CASE("paying: for any timing of payments and cancels, the provider keeps only the money of valid orders") {
  std::set<std::string> ends;
  const bool has_run_all = under_seeds(60, [&](rng& random) {
    board b(cafeteria());
    b.set("payment.provider", std::string("stripe"));
    REQUIRE_FALSE(b.tell(b.system().context_named("shop").index, 0, value::of(set_up_shop{std::nullopt, "KRW"})));
    provider money(b);
    run_with_faults(b, random);
    constexpr std::uint64_t orders = 8;
    for (std::uint64_t id = 1; id <= orders; ++id) {
      (void)b.tell(in_order, id, value::of(two_coffees));
      for (int step = 0; step < 6; ++step) {
        money.answer_calls();
        if (random.one_in(3)) money.take_money(id);
        if (random.one_in(8)) (void)b.tell(in_order, id, value::of(cancel_order{}));
        if (random.one_in(4)) (void)b.tell(in_drink, id, value::of(receipt_drink{}));
        b.deliver_some(random, 6);
      }
    }
    do money.answer_calls();
    while (b.deliver_one(random));
    drain(b, random);
    for (std::uint64_t id = 1; id <= orders; ++id) ends.insert(check_order(b, money, id));
  });
  if (has_run_all)
    CHECK(ends == std::set<std::string>{"refused", "Ordered", "Ordered after a cancel", "Expired", "Expired, refunded", "OrderCanceled",
                                        "OrderCanceled, refunded", "OrderCanceled after a cancel, refunded"});
}

}  // namespace crema::cafeteria::paying_test
