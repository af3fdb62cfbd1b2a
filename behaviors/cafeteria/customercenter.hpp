// The views of the cafeteria: the customer's page (mypage), the barista's list (orderinfo) and the ledger of sales (sale_page).
//
// Each view applies events in the order of the event stream, in which an order's first event comes before all events of its drink. A row of
// mypage or orderinfo has the same id as its order. The rows of the ledger are appended.
#pragma once

#include <crema/declaration.hpp>
#include "drink.hpp"
#include "order.hpp"
#include "sale.hpp"

namespace crema::cafeteria {

enum class mypage_status : std::uint8_t { ordered, receipted, made, order_canceled };
constexpr auto texts(mypage_status) { return one_of("Ordered", "Receipted", "Made", "OrderCanceled"); }

/// The status that the order would have if it were not canceled. The page shows this status again if the cancellation fails.
struct progress {
  mypage_status progress{};
  static field_list fields() { return {field<&progress::progress>("progress").hide()}; }
};

struct mypage : row<"mypage", order_id, phone_number, product_name, qty, amt, status<mypage_status>, progress> {};

void apply(rows<mypage>&, const ordered&, const event_meta&);
void apply(rows<mypage>&, const order_canceled&, const event_meta&);
void apply(rows<mypage>&, const order_cancel_reverted&, const event_meta&);
void apply(rows<mypage>&, const receipted&, const event_meta&);
void apply(rows<mypage>&, const made&, const event_meta&);

struct orderinfo : row<"orderinfo", order_id, phone_number, product_name, qty, status<drink_status>> {};

void apply(rows<orderinfo>&, const drink_facts&, const event_meta&);

struct entered_amt {
  std::int64_t amt = 0;
  static field_list fields() {
    return {field<&entered_amt::amt>("amt")
                .mandatory()
                .at_least(-amt_max)
                .at_most(amt_max)
                .described_as("Negative if a sale was reversed.")
                .with_example("1000")};
  }
};

struct running_sum {
  std::int64_t sum_amt = 0;
  static field_list fields() {
    return {field<&running_sum::sum_amt>("sumAmt").described_as("The running total for this phone number and month.")};
  }
};

/// A row of the ledger: a sale or its reversal.
struct sale_page : row<"salePage", order_id, phone_number, product_name, entered_amt, yyyymm, running_sum> {};

void apply(rows<sale_page>&, const sale_counted&, const event_meta&);
void apply(rows<sale_page>&, const sale_uncounted&, const event_meta&);

}  // namespace crema::cafeteria
