// What the days brought: one row for each day and product, in each shard. The declaration adds them up by month, day and product.
//
// A cancel counts on the day of its order, as the sale does. So the total of a month is the sum of all its sales.
#pragma once

#include <crema/declaration.hpp>
#include "payment.hpp"

namespace crema::cafeteria {

inline constexpr std::string_view daily_sale_finder = "findByDayAndProductName";

struct takings {
  // Null in a sum that is not by them.
  std::optional<std::string> yyyymm{};
  std::optional<calendar_date> day{};
  std::optional<std::string> product_name{};

  std::int64_t orders = 0, qty = 0, sum_amt = 0, cancels = 0;

  static field_list fields() {
    return {field<&takings::yyyymm>("yyyymm").length(6, 6).such_as("\"202102\""),
            field<&takings::day>("day").means("Where the shop is."),
            field<&takings::product_name>("productName").length(1, 100),
            field<&takings::orders>("orders").means("Paid, and not canceled."),
            field<&takings::qty>("qty").means("Drinks of these orders."),
            field<&takings::sum_amt>("sumAmt").means("What they brought."),
            field<&takings::cancels>("cancels").means("Orders that were paid back.")};
  }
};

/// A finder tells a view a row, and not where it is.
struct row_number {
  std::int64_t row_number = 0;
  static field_list fields() { return {field<&row_number::row_number>("rowNumber").hide()}; }
};

struct daily_sale : row<"dailySale", takings, row_number> {};

void apply(rows<daily_sale>&, const payment_approved&, const event_meta&);
void apply(rows<daily_sale>&, const payment_canceled&, const event_meta&);

}  // namespace crema::cafeteria
