// Daily sales: one row for each day and product, in each shard. The declaration adds them up by month, day and product.
//
// An order with lines counts by its receipts, so a closed day never changes. The cancel of one without counts on the day of its order.
#pragma once

#include <crema/declaration.hpp>
#include "payment.hpp"
#include "till.hpp"

namespace crema::cafeteria {

inline constexpr std::string_view daily_sale_finder = "findByDayAndProductName";

struct takings {
  // Null in a sum that is not grouped by them.
  std::optional<std::string> yyyymm{};
  std::optional<calendar_date> day{};
  std::optional<std::string> product_name{};

  std::int64_t orders = 0, qty = 0, sum_amt = 0, cancels = 0, refunds = 0, tax = 0;

  static field_list fields() {
    return {field<&takings::yyyymm>("yyyymm").length(6, 6).with_example("\"202102\""),
            field<&takings::day>("day").described_as("In the shop's time zone."),
            field<&takings::product_name>("productName").length(1, 100),
            field<&takings::orders>("orders").described_as(
                "Paid orders, less cancellations. An order counts under the first product of its receipt."),
            field<&takings::qty>("qty").described_as("Drinks of these orders."),
            amount<&takings::sum_amt>("sumAmt").described_as("Sales less refunds."),
            field<&takings::cancels>("cancels").described_as("Refunded orders."),
            amount<&takings::refunds>("refunds").described_as("The refunded amount."),
            amount<&takings::tax>("tax").described_as("Included in sumAmt.")};
  }
};

/// A finder returns a row without its number, so the row stores it.
struct row_number {
  std::int64_t row_number = 0;
  static field_list fields() { return {field<&row_number::row_number>("rowNumber").hide()}; }
};

struct daily_sale : row<"dailySale", takings, row_number> {};

void apply(rows<daily_sale>&, const payment_approved&, const event_meta&);
void apply(rows<daily_sale>&, const payment_canceled&, const event_meta&);
void apply(rows<daily_sale>&, const receipt_issued&, const event_meta&);

struct receipt_row : row<"receipt", receipt> {};
struct closed_day : row<"closedDay", day_totals, closing, open_orders> {};

inline void apply(rows<receipt_row>& all, const receipt_issued& e, const event_meta&) { all.append(compose<receipt_row>(e.issued)); }
inline void apply(rows<closed_day>& all, const day_closed& e, const event_meta&) { all.append(compose<closed_day>(e)); }

}  // namespace crema::cafeteria
