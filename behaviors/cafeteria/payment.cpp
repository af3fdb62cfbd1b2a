#include "payment.hpp"

#include "sale.hpp"

namespace crema::cafeteria {

result<outcome> decide(const payment& s, const approve_payment& c, const given& g) {
  if (g.exists && s.status == payment_status::payment_canceled) return rejection::conflict("The payment of this order has been canceled.");
  if (g.exists) return nothing().answering<payment_approved>(s);
  if (!g.reply<sale_counted>()) {
    const yyyymm month{to_month_text(g.local)};
    return ask<count_sale>(c, month);
  }
  // Use the month in which the sale was counted, not the current month, because a new month may have begun since the ask was sent.
  const yyyymm& month = g.require_reply<sale_counted>();
  return record_event<payment_approved>(c, month, create_time{g.now}, status{payment_status::payment_approved});
}

result<outcome> decide(const payment& s, const cancel_payment&, const given& g) {
  return record_once<payment_canceled>(s, g, status{payment_status::payment_canceled});
}

}  // namespace crema::cafeteria
