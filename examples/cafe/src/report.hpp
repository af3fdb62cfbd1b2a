// Views of the till: receipts, counts, closings, and sales by day, product, tax rate and payment method. Sales count by their receipts.
#pragma once

#include <crema/declaration.hpp>
#include "non_sale.hpp"
#include "till.hpp"

namespace cafe {

inline constexpr std::string_view daily_sale_finder = "findByKey";

struct takings {
  // Each of these four fields is null in a sum that is not grouped by that field.
  std::optional<calendar_date> day{};
  std::optional<std::string> product_name{};
  std::optional<decimal> tax_rate{};
  std::optional<payment_method> method{};

  std::int64_t orders = 0, qty = 0, cancels = 0;
  money sum_amt{}, refunds{}, tax{}, net{};

  static field_list fields() {
    return {field<&takings::day>("day").described_as("The business day."),
            field<&takings::product_name>("productName").length(1, 100),
            field<&takings::tax_rate>("taxRate").described_as("In percent."),
            field<&takings::method>("paymentMethod"),
            field<&takings::orders>("orders").described_as(
                "Paid orders, less cancellations. An order counts under the first product of its receipt."),
            field<&takings::qty>("qty").described_as("Drinks of these orders."),
            field<&takings::sum_amt>("sumAmt").described_as("Sales less refunds."),
            field<&takings::cancels>("cancels").described_as("Refunded orders."),
            field<&takings::refunds>("refunds").described_as("The refunded amount."),
            field<&takings::tax>("tax").described_as("Included in sumAmt."),
            field<&takings::net>("net").described_as("sumAmt less tax.")};
  }
};

/// A finder returns a row without its id, so the row stores it.
struct row_id {
  std::int64_t row_id = 0;
  static field_list fields() { return {field<&row_id::row_id>("rowId").hide()}; }
};

struct daily_sale : row<"dailySale", takings, row_id> {};

void apply(rows<daily_sale>&, const receipt_issued&, const event_meta&);

struct receipt_row : row<"receipt", receipt> {};
struct test_receipt_row : row<"testReceipt", receipt> {};
struct non_sale_row : row<"nonSale", non_sale> {};
struct drawer_count : row<"drawerCount", interim_count> {};
struct closed_day : row<"closedDay", day_totals, closing, open_orders> {};

inline void apply(rows<receipt_row>& all, const receipt_issued& e, const event_meta&) {
  if (!e.issued.is_test()) all.append(compose<receipt_row>(e.issued));
}
inline void apply(rows<test_receipt_row>& all, const receipt_issued& e, const event_meta&) {
  if (e.issued.is_test()) all.append(compose<test_receipt_row>(e.issued));
}
inline void apply(rows<non_sale_row>& all, const non_sale_entered& e, const event_meta&) { all.append(compose<non_sale_row>(e.entered)); }
inline void apply(rows<drawer_count>& all, const drawer_counted& e, const event_meta&) { all.append(compose<drawer_count>(e.count)); }
inline void apply(rows<closed_day>& all, const day_closed& e, const event_meta&) { all.append(compose<closed_day>(e)); }

}  // namespace cafe
