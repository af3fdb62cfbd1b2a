// An order. It is recorded only after its customer is checked, its stock is taken and it is paid. Its status is the latest status that its
// delivery has reported.
//
// Pure; called by the order's entity, one message at a time.
#pragma once

#include <optional>

#include <crema/decider.hpp>
#include "delivery.hpp"
#include "fields.hpp"

namespace crema::breakfast {

struct reported_status {
  std::optional<delivery_status> status{};  ///< null until the delivery reports its first status
  static field_list fields() { return {field<&reported_status::status>("status").described_as("The latest delivery status.")}; }
};

/// The original's event of a cancellation has a status of its own. The event was first stored with the order's status, hence the other
/// values.
enum class cancellation_status : std::uint8_t { canceled };
constexpr auto texts(cancellation_status) {
  return one_of(literal("Order Canceled")
                    .stored_as("Cancelled-delivery")
                    .replaces("Ordered")
                    .replaces("Delivery Start")
                    .replaces("Delivery Completed"));
}

struct cancellation {
  std::optional<cancellation_status> status{};
  static field_list fields() { return {field<&cancellation::status>("status")}; }
};

using order_facts = facts<qty, catalog_id, customer_id, reported_status>;

/// What is to be delivered, and where, as it was at the time of the order. Both are null in orders that version 0.1 has recorded.
struct parcel {
  std::optional<std::string> food{}, address{};
  static field_list fields() {
    return {field<&parcel::food>("foodName").length(1, 100), field<&parcel::address>("address").length(0, 255).is_personal()};
  }
};

struct ordered : event<"Ordered", order_facts, hidden<parcel>> {};
struct order_canceled : event<"OrderCancelled", qty, catalog_id, customer_id, cancellation> {};
struct order_status_changed : event<"OrderStatusChanged", order_facts> {};

struct order : state<"order", order_facts> {};

inline void evolve(order& s, const order_canceled&) { s.status = delivery_status::canceled; }

struct seen_price {
  std::optional<decimal> seen_price{};
  static field_list fields() {
    return {field<&seen_price::seen_price>("unitPrice")
                .at_least(0)
                .at_most(price_max)
                .described_as("The unit price that the customer has seen. If the food has another price now, the order is rejected.")};
  }
};

struct place_order : command<"place_order", qty, catalog_id, customer_id, seen_price> {};
struct cancel_order : command<"cancel_order"> {};
/// Reports a new status of the delivery to its order.
struct note_delivery : command<"note_delivery", status<delivery_status>> {};

// Asks the customer, the catalogue and the payment, one after another, and then records ordered. Rejects a price that has changed.
result<outcome> decide(const order&, const place_order&, const given&);
// Asks the delivery to cancel, and then records order_canceled. Does nothing if the order is already canceled.
result<outcome> decide(const order&, const cancel_order&, const given&);
// Records order_status_changed, unless the order is canceled or already has that status.
result<outcome> decide(const order&, const note_delivery&, const given&);

}  // namespace crema::breakfast
