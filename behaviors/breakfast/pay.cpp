#include "pay.hpp"

namespace crema::breakfast {

result<outcome> decide(const pay& s, const approve_pay& c, const given& g) {
  if (g.exists && s.status == pay_status::canceled) return rejection::conflict("The payment of this order has been canceled.");
  if (g.exists) return nothing().answering<paid>(s);
  return record_event<paid>(c, paid_order{.order_id = g.id, .qty = c.qty}, status{pay_status::paid});
}

result<outcome> decide(const pay& s, const cancel_pay&, const given& g) {
  return record_once<canceled>(s, g, status{pay_status::canceled});
}

}  // namespace crema::breakfast
