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

/// False: the cancel came before the order's own message.
struct was_known {
  bool was_known = false;
  static field_list fields() { return {field<&was_known::was_known>("wasKnown").hide()}; }
};

using delivery_facts = facts<order_id, status<delivery_status>>;

struct delivery_ordered : event<"DeliveryOrdered", delivery_facts> {};
struct shipped : event<"Shipped", delivery_facts> {};
struct delivered : event<"Delivered", delivery_facts> {};
struct delivery_canceled : event<"DeliveryCanceled", delivery_facts, was_known> {};
struct delivery_resumed : event<"DeliveryResumed", delivery_facts> {};
/// The delivery was started by mistake, and waits to be started again.
struct delivery_put_back : event<"DeliveryPutBack", delivery_facts> {};

struct cancel_notes {
  delivery_status before_cancel{};  ///< restored if the cancel fails
  bool unknown = false;             ///< only a failed cancel is recorded, so it is not in the collection
  static field_list fields() {
    return {field<&cancel_notes::before_cancel>("beforeCancel").hide(), field<&cancel_notes::unknown>("unknown").hide()};
  }
};

struct delivery : state<"delivery", delivery_facts, cancel_notes> {};

inline void evolve(delivery& s, const delivery_ordered& e) { s = compose<delivery>(e, cancel_notes{}); }
inline void evolve(delivery& s, const delivery_canceled& e) {
  s = compose<delivery>(e, cancel_notes{.before_cancel = s.status, .unknown = !e.was_known});
}

inline bool archived(const delivery& s) { return s.unknown && s.status != delivery_status::canceled; }

struct prepare_delivery : command<"prepare_delivery"> {};
struct start_delivery : command<"start_delivery"> {};
struct complete_delivery : command<"complete_delivery"> {};
struct put_back_delivery : command<"put_back_delivery"> {};
/// A timer, set when the order's message finds the delivery canceled. If that cancel has failed since, the delivery starts automatically.
struct start_if_resumed : command<"start_if_resumed"> {};
/// Asked by an order that is being canceled.
struct cancel_delivery : command<"cancel_delivery"> {};
/// The order's cancel failed after all.
struct resume_delivery : command<"resume_delivery"> {};

result<outcome> decide(const delivery&, const prepare_delivery&, const given&);  // nothing → delivery_ordered (→ shipped, by the setting)
result<outcome> decide(const delivery&, const start_delivery&, const given&);    // Ordered → shipped
result<outcome> decide(const delivery&, const start_if_resumed&, const given&);   // Ordered → shipped, else nothing
result<outcome> decide(const delivery&, const complete_delivery&, const given&);  // Delivery Start → delivered
result<outcome> decide(const delivery&, const put_back_delivery&, const given&);  // Delivery Start → delivery_put_back
result<outcome> decide(const delivery&, const cancel_delivery&, const given&);    // not completed → delivery_canceled
result<outcome> decide(const delivery&, const resume_delivery&, const given&);    // Cancelled-delivery → delivery_resumed

}  // namespace crema::breakfast
