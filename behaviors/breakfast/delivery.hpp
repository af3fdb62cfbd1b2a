// The delivery of one order. It has the same id as its order. Once the breakfast is delivered, the order can no longer be canceled.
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
    return {field<&order_id::order_id>("orderId").mandatory().at_least(1).described_as("The id of the order.")};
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
/// An order sends this ask when it is being canceled. If the delivery rejects it, the order is not canceled.
struct cancel_delivery : command<"cancel_delivery"> {};

// Records delivery_ordered for a new delivery, and also shipped if the setting autoShip is on.
result<outcome> decide(const delivery&, const prepare_delivery&, const given&);
// Records shipped if the delivery is in the status "Ordered".
result<outcome> decide(const delivery&, const start_delivery&, const given&);
// Records delivered if the delivery has started.
result<outcome> decide(const delivery&, const complete_delivery&, const given&);
// Records delivery_put_back if the delivery has started.
result<outcome> decide(const delivery&, const put_back_delivery&, const given&);
// Records delivery_canceled, or rejects the command if the delivery is completed.
result<outcome> decide(const delivery&, const cancel_delivery&, const given&);

}  // namespace crema::breakfast
