// NEW-ORDER: an order that waits for its delivery, found by its w_id, d_id and o_id. The aggregate is archived after the delivery, but
// still maps that key to the id of the order's aggregate.
#pragma once

#include "fields.hpp"

namespace domain {

enum class new_order_status { waiting, delivered };
constexpr auto texts(new_order_status) { return one_of("Waiting", "Delivered"); }

struct order_queued : event<"OrderQueued", order_id, order_no> {};
struct order_dequeued : event<"OrderDequeued", status<new_order_status>> {};

struct new_order : state<"new_order", order_id, order_no, status<new_order_status>> {};
inline bool archived(const new_order& s) { return s.status == new_order_status::delivered; }

struct queue_order : command<"queue_order", order_id, order_no> {};
struct find_order : command<"find_order", order_id> {};
struct dequeue_order : command<"dequeue_order", order_id> {};

/// The id of the order's aggregate, or 0 if there is no such order.
struct order_address : named<"order_address", order_no> {};

result<outcome> decide(const new_order&, const queue_order&, const given&);
result<outcome> decide(const new_order&, const find_order&, const given&);
result<outcome> decide(const new_order&, const dequeue_order&, const given&);

}  // namespace domain
