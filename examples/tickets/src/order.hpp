// An order: its fields, events, state and commands.
#pragma once

#include <crema/decider.hpp>
#include <crema/payments.hpp>

#include "seat.hpp"

namespace domain {

using namespace crema;

struct customer {
  std::string customer;
  static field_list fields() { return {field<&customer::customer>("buyer").stored_as("customer").mandatory().length(1, 80).is_personal()}; }
};
struct seats {
  std::vector<std::string> seats;
  static field_list fields() { return {field<&seats::seats>("seats").mandatory().items(1, 6).length(1, 8)}; }
};
using order_details = facts<customer, show_id, seats>;

enum class order_status { placed, paid, expired, canceled };
constexpr auto texts(order_status) { return one_of("Placed", "Paid", "Expired", "Canceled"); }
using order_facts = facts<order_details, status<order_status>>;

struct order_placed : event<"OrderPlaced", order_facts> {};
struct order_paid : event<"OrderPaid", order_facts> {};
struct order_expired : event<"OrderExpired", order_facts> {};
struct order_canceled : event<"OrderCanceled", order_facts> {};

struct order : state<"order", order_facts> {};

struct place_order : command<"place_order", order_details> {};
struct pay_order : command<"pay_order"> {};
struct confirm_order : command<"confirm_order"> {};
struct expire_order : command<"expire_order"> {};
struct cancel_order : command<"cancel_order"> {};

result<outcome> decide(const order&, const place_order&, const given&);
result<outcome> decide(const order&, const pay_order&, const given&);
result<outcome> decide(const order&, const confirm_order&, const given&);
result<outcome> decide(const order&, const expire_order&, const given&);
result<outcome> decide(const order&, const cancel_order&, const given&);

}  // namespace domain
