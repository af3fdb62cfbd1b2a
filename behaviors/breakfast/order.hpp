// The order: recorded once the customer is known, the stock is taken and it is paid. Its status is what the delivery reports.
//
// Pure; called by the order's entity, one message at a time.
#pragma once

#include <optional>

#include <crema/decider.hpp>
#include "delivery.hpp"
#include "fields.hpp"

namespace crema::breakfast {

struct reported_status {
  std::optional<delivery_status> status{};  ///< none until the delivery reports
  static field_list fields() { return {field<&reported_status::status>("status").described_as("The latest delivery status.")}; }
};

using order_facts = facts<qty, catalog_id, customer_id, reported_status>;

struct ordered : event<"Ordered", order_facts> {};
struct order_canceled : event<"OrderCancelled", order_facts> {};
struct order_status_changed : event<"OrderStatusChanged", order_facts> {};

struct order : state<"order", order_facts> {};

struct place_order : command<"place_order", qty, catalog_id, customer_id> {};
struct cancel_order : command<"cancel_order"> {};
/// Reports the delivery's status.
struct note_delivery : command<"note_delivery", status<delivery_status>> {};

result<outcome> decide(const order&, const place_order&, const given&);    // nothing → asks customer, catalogue, pay → ordered
result<outcome> decide(const order&, const cancel_order&, const given&);   // not canceled → asks the delivery → order_canceled
result<outcome> decide(const order&, const note_delivery&, const given&);  // not canceled → order_status_changed

}  // namespace crema::breakfast
