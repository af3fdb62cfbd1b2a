#include "counter.hpp"

#include <algorithm>

#include "drink.hpp"
#include "payment.hpp"

namespace crema::cafeteria {

namespace {

bool is_paid_in_full(const order& s) { return s.lines && s.status == order_status::ordered && !s.refunded; }

// One receipt is always reserved for refunding the remainder.
std::optional<rejection> check_room(const order& s, std::size_t for_receipts, const wording& say) {
  if (s.receipts_due + for_receipts < receipts_max) return std::nullopt;
  return say.conflict({}, "This order has too many receipts. It can only be voided or refunded as a whole.",
                      "영수증이 너무 많은 주문입니다. 전체 취소나 전체 환불만 할 수 있습니다.");
}

result<line_list> take_back_items(line_list& sold, const std::vector<refund_item>& items, const wording& say) {
  line_list returned;
  for (const auto& item : items) {
    const auto path = "lines[" + std::to_string(returned.size()) + "].";
    if (item.position >= std::ssize(sold))
      return say.invalid(path + "line", "The order has no such line. The first is 0.", "주문에 없는 항목입니다.");
    auto& l = sold[static_cast<std::size_t>(item.position)];
    if (const auto left = l.qty - l.refunded_qty; item.qty > left)
      return say.invalid(path + "qty",
                         "That is more than was paid. Left to refund of " + l.product_name + ": " + std::to_string(left) + ".",
                         "결제한 것보다 많습니다. " + l.product_name + " 환불 가능 수량: " + std::to_string(left));
    returned.push_back(take_back(l, item.qty));
  }
  return returned;
}

}  // namespace

bool can_be_paid(const order& s) { return s.status == order_status::awaiting_payment && s.method == payment_method::counter; }
bool can_be_amended(const order& s) { return can_be_paid(s) || is_paid_in_full(s); }
bool can_be_voided(const order& s) { return (s.lines && s.status == order_status::awaiting_payment) || is_paid_in_full(s); }
bool can_be_refunded(const order& s) { return s.status == order_status::ordered && has_units_left(s); }

result<outcome> decide(const order& s, const pay_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language, s.currency};
  if (!can_be_paid(s))
    return say.conflict({}, "This order is not waiting to be paid at the counter.", "카운터 결제를 기다리는 주문이 아닙니다.");
  if (!c.is_taken_by_staff()) return rejection::invalid("paymentMethod", "Field 'paymentMethod' must be Cash or Terminal.");
  if (c.amt != s.amt) return say.conflict("amt", "The total is now " + say(s.amt) + ".", "현재 합계는 " + say(s.amt) + "입니다.");
  if (auto why = check_cash(c, s.amt, say)) return std::move(*why);
  if (!g.reply<payment_approved>()) return ask_payment(s, g);
  return record_event<ordered>(s, tender(c), status{order_status::ordered}, was_unpaid{true}).cancelling_timer(unpaid_timer);
}

result<outcome> decide(const order& s, const amend_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language, s.currency};
  if (!can_be_amended(s)) return say.conflict({}, "This order cannot be changed now.", "지금은 변경할 수 없는 주문입니다.");
  const auto priced = price_basket(c, *s.lines, say, g);
  if (!priced) return priced.why();
  const auto next = compose<order>(s, c, summary_of(*priced), lines{*priced});
  if (can_be_paid(s)) return record_event<unpaid_order_amended>(next);

  if (s.method == payment_method::provider && next.amt > s.amt)
    return say.conflict("amt", "This order was paid online, so its total cannot rise. Sell the addition as a new order.",
                        "온라인으로 결제한 주문은 금액을 올릴 수 없습니다. 추가분은 새 주문으로 받아 주세요.");
  if (auto why = check_room(s, 2, say)) return std::move(*why);
  if (!g.reply<drink_locked>()) return ask<lock_drink>(c).undone_by(unlock_drink{});
  auto former = *s.lines;
  return record_event<order_amended>(next, returned{take_back_rest(former)}, difference{next.amt - s.amt},
                                     reason{say("Order changed", "주문 변경")});
}

result<outcome> decide(const order& s, const void_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (!can_be_voided(s))
    return wording{c.language}.conflict({}, "This order can no longer be voided.", "더 이상 취소할 수 없는 주문입니다.");
  if (s.status == order_status::awaiting_payment) return decide(s, cancel_order{}, g);
  if (!g.reply<drink_locked>()) return ask<lock_drink>(c).undone_by(unlock_drink{});
  const auto next = compose<order>(s, status{order_status::order_canceled}, cancel_attempt{s.cancel_attempt + 1});
  return record_event<order_canceled>(next, is_void{true}).also<cancel_completed>(return_of_rest(next), c);
}

result<outcome> decide(const order& s, const refund_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language, s.currency};
  if (!can_be_refunded(s))
    return say.conflict({}, "This order has nothing that can be refunded.", "환불할 수 있는 항목이 없는 주문입니다.");
  if (const auto so_far = s.refunded.value_or(0); c.already_refunded != so_far)
    return say.conflict("alreadyRefunded", say(so_far) + " of this order has been refunded so far. Please check it again.",
                        "이 주문에서 지금까지 환불한 금액은 " + say(so_far) + "입니다. 다시 확인해 주세요.");
  auto next = s;
  const auto taken = c.items ? take_back_items(*next.lines, *c.items, say) : take_back_rest(*next.lines);
  if (!taken) return taken.why();
  if (auto why = has_units_left(next) ? check_room(s, 1, say) : std::nullopt) return std::move(*why);
  if (!g.reply<made>()) return ask<confirm_made>(c);
  return record_event<order_refunded>(return_of(next, *taken), reason{c.reason});
}

}  // namespace crema::cafeteria
