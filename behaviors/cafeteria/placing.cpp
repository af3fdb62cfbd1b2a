#include "placing.hpp"

#include <crema/payments.hpp>
#include "guest_quota.hpp"
#include "menu.hpp"
#include "payment.hpp"
#include "shop.hpp"

namespace crema::cafeteria {

namespace {

rejection shop_is_closed(const wording& say, std::string field) {
  return say.conflict(std::move(field), "We are closed now. Please order during our opening hours.",
                      "지금은 영업시간이 아닙니다. 영업시간에 주문해 주세요.");
}

shop_label label_of_shop(const given& g) { return {shop_of(g).name.value_or(""), currency_of_shop(g)}; }

result<outcome> pay_at_once(const order& wanted, const given& g) {
  if (!g.reply<payment_approved>()) return ask_payment(wanted, g);
  return record_event<ordered>(wanted, status{order_status::ordered});
}

result<outcome> pay_at_provider(const order& wanted, const given& g) {
  if (g.reply<payments::checkout_requested>()) return record_event<payment_requested>(wanted, status{order_status::awaiting_payment});
  auto currency = currency_of_shop(g);
  if (currency.empty()) return rejection::conflict("The shop cannot take payments without a currency; set shop.currency, or POST /shops.");
  const auto count = wanted.lines && wanted.lines->size() > 1 ? "" : " × " + std::to_string(wanted.qty);
  return payments::ask_for_payment(g, {wanted.amt, std::move(currency)}, wanted.product_name + count, "amt");
}

outcome pay_at_counter(const order& wanted, const given& g) {
  return record_event<payment_requested>(wanted, status{order_status::awaiting_payment})
      .then_after(unpaid_timer, std::chrono::milliseconds(g.setting<std::int64_t>("payment.expiryMs")),
                  compose<close_order>(status{payments::checkout_status::expired}));
}

std::optional<rejection> check_who_and_when(const place_basket& c, const wording& say, const given& g) {
  const bool is_staff = !c.guest_digest && (c.is_trusted() || c.acts_as("barista"));
  if (c.guest_digest && !shop_of(g).name)
    return say.conflict({}, "This shop does not take orders from guests.", "비회원 주문을 받지 않는 매장입니다.");
  if (c.guest_digest && c.phone) return rejection::invalid("phoneNumber", "A guest's order has no phone number; leave it out.");
  if (c.method == payment_method::other || (c.is_taken_by_staff() && !is_staff))
    return rejection::invalid("paymentMethod", "Field 'paymentMethod' must be Provider or Counter; staff may also send Cash or Terminal.");
  if (c.method == payment_method::provider && !payments::has_provider(g))
    return say.conflict("paymentMethod", "This shop takes no online payments. Please pay at the counter.",
                        "온라인 결제를 받지 않습니다. 카운터에서 결제해 주세요.");
  if (!is_open(g) && !(is_staff && c.ignores_opening_hours)) return shop_is_closed(say, "ignoreOpeningHours");
  return check_cash(c, c.amt, say);
}

}  // namespace

result<outcome> decide(const order& s, const place_order& c, const given& g) {
  if (g.exists) return rejection::already("order", "placed");
  if (!g.reply<payment_approved>()) {
    if (auto why = check_against_menu(c, g)) return std::move(*why);
    if (!is_open(g)) return shop_is_closed({c.language}, {});
  }
  const auto method = payments::has_provider(g) ? payment_method::provider : payment_method::other;
  auto wanted = compose<order>(s, c, create_time{g.now});
  const auto* const paid = g.reply<payment_approved>();
  if (paid != nullptr ? paid->has_receipt : shop_of(g).name.has_value())
    wanted = compose<order>(wanted, lines{single_line({c, c, c}, g)}, tender{method}, label_of_shop(g));
  return method == payment_method::provider ? pay_at_provider(wanted, g) : pay_at_once(wanted, g);
}

result<outcome> decide(const order& s, const place_basket& c, const given& g) {
  if (g.exists) return rejection::already("order", "placed");
  const wording say{c.language, currency_of_shop(g)};
  if (auto why = check_who_and_when(c, say, g)) return std::move(*why);
  const auto priced = price_basket(c, {}, say, g);
  if (!priced) return priced.why();
  auto wanted =
      compose<order>(s, c, phone_number{c.phone.value_or("")}, summary_of(*priced), lines{*priced}, label_of_shop(g), create_time{g.now});
  if (c.is_taken_by_staff()) return pay_at_once(wanted, g);

  const order_id number{g.number()};
  if (c.guest_digest && !g.reply<quota_taken>()) return ask<take_quota>(number, c, language{c.language}).undone_by<release_quota>(number);
  wanted.method = c.method.value_or(payments::has_provider(g) ? payment_method::provider : payment_method::counter);
  if (wanted.method == payment_method::counter) return pay_at_counter(wanted, g);
  auto next = pay_at_provider(wanted, g);
  if (next || next.why().kind != rejection_kind::invalid) return next;
  return say.invalid("amt", say(c.amt) + " cannot be paid online. Please pay at the counter.",
                     "온라인으로 결제할 수 없는 금액입니다. 카운터에서 결제해 주세요.");
}

}  // namespace crema::cafeteria
