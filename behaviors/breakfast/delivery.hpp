// The delivery of one order, under the order's number. A delivered breakfast cannot be canceled any more.
//
// Pure; called by the delivery's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::breakfast {

enum class delivery_status : std::uint8_t { ordered, started, completed, canceled };
constexpr auto texts(delivery_status) { return one_of("Ordered", "Delivery Start", "Delivery Completed", "Cancelled-delivery"); }

struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() {
    return {field<&order_id::order_id>("orderId").mandatory().at_least(1).described_as("The number of the order.")};
  }
};

using delivery_facts = facts<order_id, status<delivery_status>>;

struct delivery_ordered : event<"DeliveryOrdered", delivery_facts> {};
struct shipped : event<"Shipped", delivery_facts> {};
struct delivered : event<"Delivered", delivery_facts> {};
struct delivery_canceled : event<"DeliveryCanceled", delivery_facts> {};
/// The delivery was started by mistake, and waits to be started again.
struct delivery_put_back : event<"DeliveryPutBack", delivery_facts> {};

struct delivery : state<"delivery", delivery_facts> {};

struct prepare_delivery : command<"prepare_delivery"> {};
struct start_delivery : command<"start_delivery"> {};
struct complete_delivery : command<"complete_delivery"> {};
struct put_back_delivery : command<"put_back_delivery"> {};
/// Asked by an order that is being canceled.
struct cancel_delivery : command<"cancel_delivery"> {};

result<outcome> decide(const delivery&, const prepare_delivery&, const given&);  // nothing → delivery_ordered (→ shipped, by the setting)
result<outcome> decide(const delivery&, const start_delivery&, const given&);    // Ordered → shipped
result<outcome> decide(const delivery&, const complete_delivery&, const given&);  // Delivery Start → delivered
result<outcome> decide(const delivery&, const put_back_delivery&, const given&);  // Delivery Start → delivery_put_back
result<outcome> decide(const delivery&, const cancel_delivery&, const given&);    // not completed → delivery_canceled

}  // namespace crema::breakfast
