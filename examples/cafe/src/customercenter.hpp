// Views: the customer's page and the wall screen.
//
// Each view is built from the event stream in its order, and never sees a transaction that failed: an order's own event comes before
// anything of its drink. Rows have the order's id.
#pragma once

#include <crema/declaration.hpp>
#include "drink.hpp"
#include "order.hpp"

namespace cafe {

enum class mypage_status : std::uint8_t {
  ordered,
  receipted,
  made,
  order_canceled,
  handed_over,
  awaiting_payment,
  expired,
  payment_failed
};
constexpr auto texts(mypage_status) {
  return one_of("Ordered", "Receipted", "Made", "OrderCanceled", "HandedOver", "AwaitingPayment", "Expired", "PaymentFailed");
}

struct mypage : row<"mypage", order_id, phone_number, product_name, qty, amt, status<mypage_status>, payment_url, refund, order_details,
                    receipts, or_default<sold_out_product>> {};

void apply(rows<mypage>&, const ordered&, const event_meta&);
void apply(rows<mypage>&, const payment_requested&, const event_meta&);
void apply(rows<mypage>&, const payment_page_ready&, const event_meta&);
void apply(rows<mypage>&, const online_payment_failed&, const event_meta&);
void apply(rows<mypage>&, const order_closed&, const event_meta&);
void apply(rows<mypage>&, const refund_changed&, const event_meta&);
void apply(rows<mypage>&, const unpaid_order_amended&, const event_meta&);
void apply(rows<mypage>&, const return_facts&, const event_meta&);
void apply(rows<mypage>&, const receipt_attached&, const event_meta&);
void apply(rows<mypage>&, const drink_ordered&, const event_meta&);
void apply(rows<mypage>&, const drink_facts&, const event_meta&);

/// The public data of a drink that awaits pickup, for the wall screen.
struct pickup_row : row<"pickup", pickup, create_time, status<drink_status>> {};

void apply(rows<pickup_row>&, const drink_facts&, const event_meta&);

}  // namespace cafe
