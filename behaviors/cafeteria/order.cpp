#include "order.hpp"

#include "payment.hpp"

namespace crema::cafeteria {

namespace {

order_refunded refund_by_provider(const order& s) {
  return compose<order_refunded>(return_of_rest(s), reason{wording{s.language}("Refunded at the payment provider", "결제사에서 환불")});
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
  // Only the failed attempt is reverted: a duplicate rejection of an earlier attempt must not revert a newer cancel.
  if (s.cancel_attempt != c.cancel_attempt) return nothing();
  const status stands{order_status::ordered};
  auto o = record_once<order_cancel_reverted>(s, g, stands);
  return s.is_repaid_by_provider && has_units_left(s) ? std::move(o).also(refund_by_provider(compose<order>(s, stands))) : o;
}

result<outcome> decide(const order& s, const complete_cancel&, const given&) {
  return has_units_left(s) ? record_event<cancel_completed>(return_of_rest(s), reason{wording{s.language}("Canceled", "주문 취소")})
                           : nothing();
}

result<outcome> decide(const order& s, const attach_receipt& c, const given&) {
  return record_event<receipt_attached>(s, c, c.order_count > 0 ? pickup{c.issued.pickup_number, c.issued.day} : pickup(s));
}

result<outcome> decide(const order& s, const show_payment_page& c, const given&) {
  if (s.status != order_status::awaiting_payment || s.payment_url == c.page_url) return nothing();
  return record_event<payment_page_ready>(s, payment_url{c.page_url});
}

// An order that was canceled meanwhile has sent cancel_checkout, which refunds this payment.
result<outcome> decide(const order& s, const confirm_order&, const given& g) {
  if (s.status != order_status::awaiting_payment) return nothing();
  if (g.reply<payment_approved>()) return record_event<ordered>(s, status{order_status::ordered}, was_unpaid{s.lines.has_value()});
  return ask_payment(s, g, true).recording_if_rejected<order_closed>(s, status{order_status::order_canceled});
}

result<outcome> decide(const order& s, const close_order& c, const given&) {
  if (s.status != order_status::awaiting_payment) return nothing();
  if (c.status == payments::checkout_status::expired) return record_event<order_closed>(s, status{order_status::expired});
  return record_event<order_closed>(s, status{order_status::payment_failed});
}

// The money is already refunded, so the till must record it whether the cancel succeeds or fails.
result<outcome> decide(const order& s, const cancel_refunded_order&, const given& g) {
  if (s.lines && (s.receipts_due == 0 || s.refunded.value_or(0) == s.amt)) return nothing();
  if (s.refunded) return record_event(refund_by_provider(s));
  auto o = g.exists && s.status == order_status::ordered ? *decide(s, cancel_order{}, g) : nothing();
  return s.lines ? std::move(o).also(repaid_by_provider{}) : o;
}

// A partial refund of an order without lines is only in its checkout.
result<outcome> decide(const order& s, const note_refund& c, const given&) {
  const bool stands = s.status == order_status::ordered || s.status == order_status::awaiting_payment;
  if ((stands && !s.refund && !s.lines) || s.refund == c.refund) return nothing();
  return record_event<refund_changed>(s, c);
}

result<outcome> decide(const order& s, const note_partial_refund&, const given& g) {
  return s.lines ? decide(s, note_refund{refund_state::refunded}, g) : nothing();
}

void evolve(order& s, const ordered& e) { expect_receipts(s, e, e.lines ? 1 : 0); }
void evolve(order& s, const order_closed& e) { expect_receipts(s, e, 0); }
void evolve(order& s, const order_amended& e) { expect_receipts(s, e, 2); }
void evolve(order& s, const order_refunded& e) { expect_receipts(s, e, 1); }
void evolve(order& s, const cancel_completed& e) { expect_receipts(s, e, 1); }
void evolve(order& s, const repaid_by_provider&) { s.is_repaid_by_provider = true; }

void evolve(order& s, const receipt_attached& e) {
  s = compose<order>(s, e);
  s.attach(e.issued);
}

bool is_pending(const order& s) {
  if (s.status == order_status::awaiting_payment) return !s.payment_url && s.method != payment_method::counter;
  return (s.receipts ? s.receipts->size() : 0) < s.receipts_due;
}

bool has_units_left(const lines& s) { return s.lines && total_of(*s.lines, &line::refunded_qty) < total_of(*s.lines, &line::qty); }

return_facts return_of(const order& after, const line_list& taken_back) {
  const auto change = total_of(taken_back);
  return return_facts::of(after, refunded{after.refunded.value_or(0) - change}, returned{taken_back}, difference{change});
}

return_facts return_of_rest(order s) {
  const auto rest = take_back_rest(*s.lines);
  return return_of(s, rest);
}

std::optional<rejection> check_cash(const tender& t, std::int64_t due, const wording& say) {
  if (t.cash_received && t.method != payment_method::cash)
    return rejection::invalid("cashReceived", "Field 'cashReceived' is for the paymentMethod Cash; leave it out.");
  if (t.cash_received.value_or(due) >= due) return std::nullopt;
  return say.invalid("cashReceived", say(due - *t.cash_received) + " is still missing.", "부족한 금액: " + say(due - *t.cash_received));
}

ask_builder<true, false> ask_payment(const order& s, const given& g, bool is_at_provider) {
  const order_id number{g.number()};
  return ask<approve_payment>(number, s, has_checkout{is_at_provider}, has_receipt{s.lines.has_value()}).undone_by<void_payment>(number);
}

}  // namespace crema::cafeteria
