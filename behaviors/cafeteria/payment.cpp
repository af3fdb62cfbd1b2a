#include "payment.hpp"

#include "sale.hpp"
#include "shop.hpp"

namespace crema::cafeteria {

result<outcome> decide(const payment& s, const approve_payment& c, const given& g) {
  if (g.exists && s.status == payment_status::payment_canceled) return rejection::conflict("The payment of this order has been canceled.");
  if (g.exists) return nothing().answering<payment_approved>(c, s);
  const auto* counted = g.reply<sale_counted>();
  if (counted == nullptr) {
    const yyyymm month{to_month_text(time_in_shop(g))};
    return ask<count_sale>(c, month).undone_by<uncount_sale>(c, month, voided{true});
  }
  // The month is the one in which the sale was counted: between the two decisions it may have changed.
  const yyyymm& month = *counted;
  return record_event<payment_approved>(c, month, nearest_day(month, time_in_shop(g)), create_time{g.now},
                                        status{payment_status::payment_approved});
}

// A canceled payment belongs to a recorded order, not to a failed chain.
result<outcome> decide(const payment& s, const void_payment&, const given& g) {
  return record_once<payment_canceled>(s, g, status{payment_status::payment_canceled}, voided{true});
}

result<outcome> decide(const payment& s, const cancel_payment&, const given& g) {
  return record_once<payment_canceled>(s, g, status{payment_status::payment_canceled}, voided{false});
}

// A cancel that overtook this command has already reversed the whole payment.
result<outcome> decide(const payment& s, const adjust_payment& c, const given& g) {
  if (!g.exists || s.status == payment_status::payment_canceled || c.difference == 0) return nothing();
  return record_event<payment_adjusted>(s, c, amt{s.amt + c.difference}, adjustment{s.adjustment.value_or(0) + c.difference});
}

}  // namespace crema::cafeteria
