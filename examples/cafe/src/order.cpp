#include "order.hpp"

#include "drink.hpp"

namespace cafe {

namespace {

// Reports the refunds that most need attention: failed refunds first, then pending refunds, then completed refunds.
refund refund_of(const payments::refund_balance& b) {
  if (b.failed.amount > 0) return {refund_state::failed, b.failed};
  if (b.pending.amount > 0) return {refund_state::pending, b.pending};
  if (b.returned.amount > 0) return {refund_state::refunded, b.returned};
  return {};
}

template <class Event>
void expect_receipts(order& s, const Event& e, std::uint32_t count) {
  s = compose<order>(s, e, payment_url{});
  s.receipts_due += count;
}

}  // namespace

outcome cancel_unpaid(const order& s, const reason& why, const voided_on& day) {
  auto closed = record_event<order_closed>(s, why, day, status{order_status::order_canceled});
  return s.method == payment_method::counter ? std::move(closed).cancelling_timer(unpaid_timer) : closed;
}

result<outcome> decide(const order& s, const cancel_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.status == order_status::awaiting_payment) return cancel_unpaid(s);
  if (s.status == order_status::order_canceled) return nothing();
  if (s.status != order_status::ordered) return rejection::conflict("This order has ended unpaid; there is nothing to cancel.");
  return wording{s.language}.conflict({}, "This order is paid, so only our staff can cancel it. Please ask at the counter.",
                                      "결제한 주문은 직원만 취소할 수 있습니다. 카운터에 문의해 주세요.");
}

result<outcome> decide(const order& s, const attach_receipt& c, const given&) {
  return record_event<receipt_attached>(s, c,
                                        c.issued.kind == receipt_kind::sale ? pickup{c.issued.pickup_number, c.issued.day} : pickup(s));
}

result<outcome> decide(const order& s, const show_payment_page& c, const given&) {
  if (s.status != order_status::awaiting_payment || s.payment_url == c.page_url) return nothing();
  return record_event<payment_page_ready>(s, payment_url{c.page_url});
}

// An order that was canceled or paid at the counter meanwhile has sent cancel_checkout, which refunds this payment.
result<outcome> decide(const order& s, const confirm_order&, const given& g) {
  if (s.status != order_status::awaiting_payment) return nothing();
  // The provider's page knows nothing of the menu. Canceling the order refunds the payment.
  if (auto name = first_unavailable(s.lines, g))
    return record_event<order_closed>(s, payments::failure{}, sold_out_product{std::move(name)}, status{order_status::order_canceled});
  return record_event<ordered>(s, payments::failure{}, status{order_status::ordered}, was_unpaid{true});
}

result<outcome> decide(const order& s, const note_decline& c, const given&) {
  return s.status == order_status::awaiting_payment && s.failure != c.failure ? record_event<online_payment_failed>(s, c) : nothing();
}

result<outcome> decide(const order& s, const close_order& c, const given& g) {
  if (s.status != order_status::awaiting_payment) return nothing();
  if (c.status == payments::checkout_status::expired)
    return record_event<order_closed>(s, payments::failure{c.failure ? c.failure : s.failure}, status{order_status::expired});
  if (!c.failure) return record_event<order_closed>(s, status{order_status::payment_failed});  // the provider may have taken money
  return with_unpaid_timer(
      record_event<online_payment_failed>(s, payments::failure{c.failure}, tender{payment_method::counter}, paid_in_mode{}, payment_url{}),
      g);
}

result<outcome> decide(const order& s, const cancel_unpaid_order&, const given&) {
  return s.status == order_status::awaiting_payment ? record_event<order_closed>(s, status{order_status::order_canceled}) : nothing();
}

result<outcome> decide(const order& s, const cancel_refunded_order&, const given& g) {
  if (s.receipts_due == 0 || s.method != payment_method::provider || s.refunded == s.amt) return nothing();
  if (!s.refunded && !g.reply<made>() && !g.reply<drink_ordered>()) return ask(tell_whether_made{});
  const auto rest = return_of_rest(s, {wording{s.language}("Refunded at the payment provider", "결제사에서 환불")});
  return s.refunded || g.reply<made>() ? record_event<order_refunded>(rest)
                                       : record_event<order_voided>(rest, status{order_status::order_canceled});
}

result<outcome> decide(const order& s, const note_refund& c, const given& g) {
  const auto now = refund_of(c);
  if (!g.exists || (s.refund == now.refund && s.refund_amt == now.refund_amt)) return nothing();
  return record_event<refund_changed>(s, now);
}

void evolve(order& s, const ordered& e) { expect_receipts(s, e, 1); }
void evolve(order& s, const order_closed& e) { expect_receipts(s, e, 0); }
void evolve(order& s, const order_voided& e) { expect_receipts(s, e, 1); }
void evolve(order& s, const order_refunded& e) { expect_receipts(s, e, 1); }

void evolve(order& s, const receipt_attached& e) {
  s = compose<order>(s, e);
  s.receipts.push_back(e.issued);
}

bool is_pending(const order& s) {
  if (s.status == order_status::awaiting_payment) return !s.payment_url && s.method != payment_method::counter;
  return s.receipts.size() < s.receipts_due;
}

outcome with_unpaid_timer(outcome decided, const given& g) {
  return std::move(decided).then_after(unpaid_timer, std::chrono::milliseconds(g.setting<std::int64_t>("payment.expiryMs")),
                                       compose<close_order>(status{payments::checkout_status::expired}));
}

return_facts return_of(const order& after, const line_list& taken_back, const reason& why) {
  return return_facts::of(after, refunded{after.refunded.value_or(money{}) - total_of(taken_back)}, returned{taken_back}, why);
}

return_facts return_of_rest(order s, const reason& why) {
  const auto rest = take_back_rest(s.lines);
  return return_of(s, rest, why);
}

std::optional<rejection> check_cash(const tender& t, const money& due, const wording& say) {
  if (!t.cash_received) return std::nullopt;
  if (t.method != payment_method::cash)
    return rejection::invalid("cashReceived", "Field 'cashReceived' is for the paymentMethod Cash; leave it out.");
  if (t.cash_received->currency != due.currency) return wrong_currency("cashReceived", due.currency);
  if (*t.cash_received >= due) return std::nullopt;
  const auto missing = say(due - *t.cash_received);
  return say.invalid("cashReceived", missing + " is still missing.", "부족한 금액: " + missing);
}

}  // namespace cafe
