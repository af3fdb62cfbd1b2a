#include "placing.hpp"

#include <algorithm>

#include <crema/payments.hpp>
#include "guest_quota.hpp"
#include "menu.hpp"
#include "shop.hpp"

namespace cafe {

namespace {

// Whether the shop or any product has a tax rate. If none has, the rate of 0 is only a default, and sales must not be reported as tax-free.
bool has_tax_rates(const given& g) {
  const auto has_rate = [](const auto& s) { return s.tax_rate || s.take_away_tax_rate; };
  return has_rate(shop_of(g)) ||
         std::ranges::any_of(g.all<product>(), [&](const reference_row& r) { return has_rate(*r.state.as<product>()); });
}

result<outcome> pay_at_provider(const order& wanted, const wording& say, const given& g) {
  if (const auto* const checkout = g.reply<payments::checkout_requested>())
    return record_event<payment_requested>(wanted, paid_in_mode{checkout->mode}, status{order_status::awaiting_payment});
  const auto count = wanted.lines.size() > 1 ? "" : " × " + std::to_string(wanted.qty);
  const payments::tax_free exempt{has_tax_rates(g) ? tax_free_part(wanted.lines, &line::qty) : 0};
  auto asked = payments::ask_for_payment(g, wanted.amt, wanted.product_name + count, "amt", exempt);
  if (asked || asked.why().kind != rejection_kind::invalid) return asked;
  if (payments::is_below_minimum(g, wanted.amt))
    return say.invalid("amt", say(wanted.amt) + " is too small to be paid online. Please add something, or pay at the counter.",
                       "온라인으로 결제하기에는 너무 적은 금액입니다. 메뉴를 추가하거나 카운터에서 결제해 주세요.");
  return say.invalid("amt", say(wanted.amt) + " cannot be paid online. Please pay at the counter.",
                     "온라인으로 결제할 수 없는 금액입니다. 카운터에서 결제해 주세요.");
}

outcome pay_at_counter(const order& wanted, const given& g) {
  return with_unpaid_timer(record_event<payment_requested>(wanted, status{order_status::awaiting_payment}), g);
}

std::optional<rejection> check_who_and_when(const place_order& c, const wording& say, const given& g) {
  const bool is_staff = !c.guest_digest && (c.is_trusted() || c.acts_as("barista"));
  if (!is_set_up(g)) return say.conflict({}, "This shop is not set up yet.", "아직 설정하지 않은 매장입니다.");
  if (c.guest_digest && c.phone) return rejection::invalid("phoneNumber", "A guest's order has no phone number; leave it out.");
  if (c.is_taken_by_staff() && !is_staff)
    return rejection::invalid("paymentMethod", "Field 'paymentMethod' must be Provider or Counter; staff may also send Cash or Terminal.");
  if (c.method == payment_method::provider && !payments::has_provider(g))
    return say.conflict("paymentMethod", "This shop takes no online payments. Please pay at the counter.",
                        "온라인 결제를 받지 않습니다. 카운터에서 결제해 주세요.");
  if (!is_open(g) && !(is_staff && c.ignores_opening_hours))
    return say.conflict("ignoreOpeningHours", "We are closed now. Please order during our opening hours.",
                        "지금은 영업시간이 아닙니다. 영업시간에 주문해 주세요.");
  return std::nullopt;
}

}  // namespace

result<outcome> decide(const order& s, const place_order& c, const given& g) {
  if (g.exists) return rejection::already("order", "placed");
  const wording say{c.language};
  if (auto why = check_who_and_when(c, say, g)) return std::move(*why);
  auto priced = price_basket(c, shop_of(g).currency, {}, say, g);
  if (!priced) return priced.why();
  if (auto why = check_cash(c, c.amt, say)) return std::move(*why);
  const auto summary = summary_of(*priced);
  auto wanted = compose<order>(s, c, phone_number{c.phone.value_or("")}, summary, lines{std::move(*priced)}, shop_name{shop_of(g).name},
                               create_time{g.now});
  if (c.is_taken_by_staff()) return record_event<ordered>(wanted, status{order_status::ordered}, was_unpaid{false});

  wanted.method = c.method.value_or(payments::has_provider(g) ? payment_method::provider : payment_method::counter);
  auto paying = wanted.method == payment_method::counter ? pay_at_counter(wanted, g) : pay_at_provider(wanted, say, g);
  if (!paying || !c.guest_digest || g.reply<quota_taken>()) return paying;
  const order_id id{g.id};  // asked last, so that the guest's other orders wait for this one only briefly
  return ask<take_quota>(id, c, language{c.language}, guest_number::of(*c.guest_digest));
}

}  // namespace cafe
