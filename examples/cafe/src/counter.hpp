// Staff commands for an order: pay, amend, void and refund.
//
// An order can be amended until it is paid, and voided until its drink is made. After that, it can only be refunded. The order asks the
// drink within the same transaction, so the response tells staff at once whether to hand money over. Pure; called by the order's entity,
// one message at a time.
#pragma once

#include "order.hpp"

namespace cafe {

struct refund_item {
  std::int64_t position = 0, qty = 0;
  static field_list fields() {
    return {field<&refund_item::position>("line")
                .mandatory()
                .at_least(0)
                .described_as("The position in the order's lines, from 0.")
                .with_example("0"),
            field<&refund_item::qty>("qty").mandatory().at_least(1).with_example("1")};
  }
};

struct required_reason {
  std::string reason{};
  static field_list fields() {
    return {field<&required_reason::reason>("reason")
                .mandatory()
                .length(1, 200)
                .described_as("It is printed on the receipt.")
                .with_example("\"Spilled\"")};
  }
};

struct refund_request {
  std::optional<std::vector<refund_item>> items{};
  std::optional<money> already_refunded{};
  static field_list fields() {
    return {field<&refund_request::items>("lines").items(1, lines_max).described_as("Default: everything not yet refunded."),
            money_field<&refund_request::already_refunded>("alreadyRefunded")
                .described_as("The order's 'refunded' as last read by the client. Of two concurrent refunds, only one succeeds.")};
  }
};

struct pay_order : command<"pay_order", tender, amt, language> {};
struct amend_order : command<"amend_order", basket, language> {};
struct void_order : command<"void_order", required_reason, language> {};
struct refund_order : command<"refund_order", required_reason, refund_request, language> {};

// These functions tell whether the order's own state allows an action. The drink may still reject a void or a refund.
bool waits_at_counter(const order&);
/// True also while the order waits for an online payment. If that payment arrives after all, it is refunded.
bool can_be_paid(const order&);
bool can_be_voided(const order&);
bool can_be_refunded(const order&);

result<outcome> decide(const order&, const pay_order&, const given&);     // unpaid → ordered
result<outcome> decide(const order&, const amend_order&, const given&);   // unpaid → unpaid_order_amended
result<outcome> decide(const order&, const void_order&, const given&);    // unpaid → order_closed; asks confirm_unmade → order_voided
result<outcome> decide(const order&, const refund_order&, const given&);  // asks confirm_made → order_refunded

}  // namespace cafe
