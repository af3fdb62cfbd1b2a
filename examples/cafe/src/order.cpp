#include "order.hpp"

namespace cafe {

namespace {

order_refunded refund_by_provider(const order& s) {
  return compose<order_refunded>(return_of_rest(s, {wording{s.language}("Refunded at the payment provider", "결제사에서 환불")}));
}

// The part that needs the most attention.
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

result<outcome> decide(const order& s, const cancel_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (s.status == order_status::awaiting_payment) {
    auto closed = record_event<order_closed>(s, status{order_status::order_canceled});
    return s.method == payment_method::counter ? std::move(closed).cancelling_timer(unpaid_timer) : closed;
  }
  if (s.status == order_status::expired || s.status == order_status::payment_failed)
    return rejection::conflict("This order has ended unpaid; there is nothing to cancel.");
  if (s.status == order_status::ordered && (s.is_taken_by_staff() || s.refunded))
    return wording{s.language}.conflict({}, "Only our staff can void or refund this order. Please ask at the counter.",
                                        "직원만 취소하거나 환불할 수 있는 주문입니다. 카운터에 문의해 주세요.");
  return record_once<order_canceled>(s, g, status{order_status::order_canceled}, cancel_attempt{s.cancel_attempt + 1});
}

result<outcome> decide(const order& s, const revert_cancel& c, const given& g) {
  // Only the failed attempt is reverted: a duplicate rejection of an earlier attempt must not revert a newer cancel, or a void.
  if (s.cancel_attempt != c.cancel_attempt || !has_units_left(s.lines)) return nothing();
  const status stands{order_status::ordered};
  auto o = record_once<order_cancel_reverted>(s, g, stands);
  return s.is_repaid_by_provider ? std::move(o).also(refund_by_provider(compose<order>(s, stands))) : o;
}

result<outcome> decide(const order& s, const complete_cancel&, const given&) {
  return has_units_left(s.lines) ? record_event<cancel_completed>(return_of_rest(s, {wording{s.language}("Canceled", "주문 취소")}))
                                 : nothing();
}

result<outcome> decide(const order& s, const attach_receipt& c, const given&) {
  return record_event<receipt_attached>(s, c,
                                        c.issued.kind == receipt_kind::sale ? pickup{c.issued.pickup_number, c.issued.day} : pickup(s));
}

result<outcome> decide(const order& s, const show_payment_page& c, const given&) {
  if (s.status != order_status::awaiting_payment || s.payment_url == c.page_url) return nothing();
  return record_event<payment_page_ready>(s, payment_url{c.page_url});
}

// An order that was canceled meanwhile has sent cancel_checkout, which refunds this payment.
result<outcome> decide(const order& s, const confirm_order&, const given&) {
  if (s.status != order_status::awaiting_payment) return nothing();
  return record_event<ordered>(s, status{order_status::ordered}, was_unpaid{true});
}

result<outcome> decide(const order& s, const close_order& c, const given&) {
  if (s.status != order_status::awaiting_payment) return nothing();
  if (c.status == payments::checkout_status::expired) return record_event<order_closed>(s, status{order_status::expired});
  return record_event<order_closed>(s, status{order_status::payment_failed});
}

// The money is already refunded, so the till must record it whether the cancel succeeds or fails.
result<outcome> decide(const order& s, const cancel_refunded_order&, const given& g) {
  if (s.receipts_due == 0 || s.refunded == s.amt) return nothing();
  if (s.refunded) return record_event(refund_by_provider(s));
  auto o = s.status == order_status::ordered ? *decide(s, cancel_order{}, g) : nothing();
  return std::move(o).also(repaid_by_provider{});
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
void evolve(order& s, const cancel_completed& e) { expect_receipts(s, e, 1); }
void evolve(order& s, const repaid_by_provider&) { s.is_repaid_by_provider = true; }

void evolve(order& s, const receipt_attached& e) {
  s = compose<order>(s, e);
  s.receipts.push_back(e.issued);
}

bool is_pending(const order& s) {
  if (s.status == order_status::awaiting_payment) return !s.payment_url && s.method != payment_method::counter;
  return s.receipts.size() < s.receipts_due;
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
