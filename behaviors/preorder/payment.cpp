#include "payment.hpp"

namespace crema::preorder {

result<outcome> decide(const payment& s, const pay_reservation& c, const given& g) {
  if (g.exists) return nothing().answering<payment_created>(s);
  return record_event<payment_created>(c, status{payment_status::paid}, created_at{g.now}, modified_at{g.now});
}

result<outcome> decide(const payment& s, const cancel_payment&, const given& g) {
  return record_once<payment_cancelled>(s, g, status{payment_status::cancelled}, modified_at{g.now});
}

}  // namespace crema::preorder
