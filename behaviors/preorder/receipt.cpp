#include "receipt.hpp"

namespace crema::preorder {

result<outcome> decide(const receipt&, const issue_receipt& c, const given& g) {
  if (g.exists) return nothing();
  const expected_delivery_at expected{{c.paid_at.ms + std::chrono::milliseconds(delivery_time).count()}};
  return record_event<receipt_created>(c, status{receipt_status::issued}, expected, created_at{g.now}, modified_at{g.now});
}

// issue_receipt and cancel_receipt both come from the same payment, so they arrive in order, and the receipt exists by now.
result<outcome> decide(const receipt& s, const cancel_receipt&, const given& g) {
  return record_once<receipt_cancelled>(s, g, status{receipt_status::cancelled}, modified_at{g.now});
}

}  // namespace crema::preorder
