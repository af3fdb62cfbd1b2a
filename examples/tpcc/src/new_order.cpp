// The rules of an order that waits for its delivery.
#include "new_order.hpp"

namespace domain {

result<outcome> decide(const new_order& s, const queue_order& c, const given&) {
  if (s.order_no != 0) return rejection::already("order number", "used");
  return record_event<order_queued>(c);
}

result<outcome> decide(const new_order& s, const find_order&, const given&) { return nothing().answering<order_address>(s); }

result<outcome> decide(const new_order&, const dequeue_order&, const given&) {
  return record_event<order_dequeued>(status{new_order_status::delivered});
}

}  // namespace domain
