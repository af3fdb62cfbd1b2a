#include "pay.hpp"

namespace crema::hotel {

result<outcome> decide(const payment& s, const approve_payment& c, const given& g) {
  if (archived(s)) return rejection::conflict("The payment of this booking has been canceled.");
  if (g.exists) return nothing().answering<payment_approved>(s);
  return record_event<payment_approved>(c, status{pay_status::approved});
}

result<outcome> decide(const payment& s, const cancel_payment&, const given& g) {
  return record_once<payment_canceled>(s, g, status{pay_status::canceled});
}

}  // namespace crema::hotel
