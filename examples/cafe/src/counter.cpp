#include "counter.hpp"

#include "drink.hpp"
#include "shop.hpp"

namespace cafe {

namespace {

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

std::optional<rejection> check_reason(const required_reason& c, const wording& say) {
  if (c.reason.find_first_not_of(" \t\r\n") != std::string::npos) return std::nullopt;
  return say.invalid("reason", "Please enter a reason.", "사유를 입력해 주세요.");
}

}  // namespace

bool waits_at_counter(const order& s) { return s.status == order_status::awaiting_payment && s.method == payment_method::counter; }
bool can_be_paid(const order& s) { return s.status == order_status::awaiting_payment; }
bool can_be_voided(const order& s) {
  return s.status == order_status::awaiting_payment || (s.status == order_status::ordered && !s.refunded);
}
bool can_be_refunded(const order& s) { return s.status == order_status::ordered && has_units_left(s.lines); }

result<outcome> decide(const order& s, const pay_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language};
  if (!can_be_paid(s)) return say.conflict({}, "This order is not waiting to be paid.", "결제를 기다리는 주문이 아닙니다.");
  if (!c.is_taken_by_staff()) return rejection::invalid("paymentMethod", "Field 'paymentMethod' must be Cash or Terminal.");
  if (c.amt != s.amt) return say.conflict("amt", "The total is now " + say(s.amt) + ".", "현재 합계는 " + say(s.amt) + "입니다.");
  if (const auto name = first_unavailable(s.lines, g))
    return say.conflict("lines", *name + " is sold out. Take no money until the order is changed, or the product is sold again.",
                        *name + ": 품절입니다. 주문을 변경하거나 판매를 재개한 뒤에 결제해 주세요.");
  if (auto why = check_cash(c, s.amt, say)) return std::move(*why);
  return record_event<ordered>(s, tender(c), paid_in_mode{}, payments::failure{}, status{order_status::ordered}, was_unpaid{true})
      .cancelling_timer(unpaid_timer);
}

result<outcome> decide(const order& s, const amend_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language};
  if (!waits_at_counter(s))
    return say.conflict({}, "Only an order that waits to be paid at the counter can be changed. Void it and enter it again.",
                        "카운터 결제를 기다리는 주문만 변경할 수 있습니다. 취소하고 다시 입력해 주세요.");
  const auto priced = price_basket(c, s.amt.currency, s.lines, say, g);
  if (!priced) return priced.why();
  return record_event<unpaid_order_amended>(s, c, summary_of(*priced), lines{*priced});
}

result<outcome> decide(const order& s, const void_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  if (!can_be_voided(s))
    return wording{c.language}.conflict({}, "This order can no longer be voided.", "더 이상 취소할 수 없는 주문입니다.");
  if (auto why = check_reason(c, wording{c.language})) return std::move(*why);
  if (s.status == order_status::awaiting_payment) return cancel_unpaid(s, {c.reason}, {business_day(shop_of(g), g)});
  if (!g.reply<drink_ordered>()) return ask<confirm_unmade>(c);
  return record_event<order_voided>(return_of_rest(s, {c.reason}), status{order_status::order_canceled});
}

result<outcome> decide(const order& s, const refund_order& c, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  const wording say{c.language};
  if (!can_be_refunded(s))
    return say.conflict({}, "This order has nothing that can be refunded.", "환불할 수 있는 항목이 없는 주문입니다.");
  if (const auto refunded_before = s.refunded.value_or(zero_like(s.amt)); c.already_refunded.value_or(zero_like(s.amt)) != refunded_before)
    return say.conflict("alreadyRefunded", say(refunded_before) + " of this order has been refunded so far. Please check it again.",
                        "이 주문에서 지금까지 환불한 금액은 " + say(refunded_before) + "입니다. 다시 확인해 주세요.");
  if (auto why = check_reason(c, say)) return std::move(*why);
  auto next = s;
  const auto taken = c.items ? take_back_items(next.lines, *c.items, say) : take_back_rest(next.lines);
  if (!taken) return taken.why();
  // The last receipt is reserved for refunding the remainder.
  if (has_units_left(next.lines) && s.receipts_due + 1 >= receipts_max)
    return say.conflict({}, "This order has too many receipts. Only all that is left of it can be refunded.",
                        "영수증이 너무 많은 주문입니다. 남은 금액 전체만 환불할 수 있습니다.");
  if (!g.reply<made>()) return ask<confirm_made>(c);
  return record_event<order_refunded>(return_of(next, *taken, {c.reason}));
}

}  // namespace cafe
