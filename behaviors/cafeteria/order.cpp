#include "order.hpp"

#include "payment.hpp"

namespace crema::cafeteria {

result<outcome> decide(const order&, const place_order& c, const given& g) {
  if (g.exists) return rejection::already("order", "placed");
  const order_id id{g.id};
  if (!g.reply<payment_approved>()) return ask<approve_payment>(id, c);
  return record_event<ordered>(c, create_time{g.now}, status{order_status::ordered});
}

result<outcome> decide(const order& s, const cancel_order&, const given& g) {
  if (!g.exists) return rejection::no_such("order");
  return record_once<order_canceled>(s, g, status{order_status::order_canceled}, cancel_attempt{s.cancel_attempt + 1});
}

result<outcome> decide(const order& s, const revert_cancel& c, const given& g) {
  // Revert only the attempt that has failed. A late or repeated failure of an earlier attempt must not revert a newer cancellation.
  if (s.cancel_attempt != c.cancel_attempt) return nothing();
  return record_once<order_cancel_reverted>(s, g, status{order_status::ordered});
}

}  // namespace crema::cafeteria
