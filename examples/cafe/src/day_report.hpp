// The report of a business day: the totals of its receipts since the last closing, and the orders that are still open.
#pragma once

#include "line.hpp"

namespace cafe {

struct method_total {
  payment_method method{};
  money sales{}, refunds{}, tax{};
  static field_list fields() {
    return {field<&method_total::method>("paymentMethod"), field<&method_total::sales>("sales"), field<&method_total::refunds>("refunds"),
            field<&method_total::tax>("tax")};
  }
};

/// The totals of one report. All amounts have the same currency.
struct day_totals {
  calendar_date day{};
  std::string yyyymm{};
  money cash_float{}, cash_expected{}, sales{}, refunds{}, tax{};
  std::int64_t first_receipt = 0, last_receipt = 0;
  std::vector<method_total> by_method{};
  std::vector<tax_total> taxes{};
  std::optional<money> test_payments{};
  static field_list fields() {
    return {field<&day_totals::day>("day"),
            field<&day_totals::yyyymm>("yyyymm").length(6, 6).with_example("\"202102\""),
            field<&day_totals::sales>("sales"),
            field<&day_totals::refunds>("refunds").described_as("Refunded on this day, regardless of the day of sale."),
            field<&day_totals::tax>("tax").described_as("The tax included in sales, less the tax included in refunds."),
            field<&day_totals::cash_float>("cashFloat"),
            field<&day_totals::cash_expected>("cashExpected").described_as("The float, plus cash sales, less cash refunds."),
            field<&day_totals::first_receipt>("firstReceipt").described_as("The number of the first receipt, or 0 if there is no receipt."),
            field<&day_totals::last_receipt>("lastReceipt"),
            field<&day_totals::by_method>("byMethod").items(0, texts(payment_method{}).size()),
            field<&day_totals::taxes>("taxes").items(0, tax_rates_max),
            field<&day_totals::test_payments>("testPayments")
                .omitted_if_null()
                .described_as("The payments made in test mode, less their refunds. No other total includes them.")};
  }
};

struct open_order : facts<order_id, product_name, amt, or_default<pickup>> {};

inline constexpr std::size_t open_orders_max = 100;

/// The newest open orders, including those of earlier days.
struct open_orders {
  std::vector<open_order> unpaid{}, unmade{};
  std::int64_t unlisted = 0;
  static field_list fields() {
    return {field<&open_orders::unpaid>("unpaid").items(0, open_orders_max),
            field<&open_orders::unmade>("unmade").items(0, open_orders_max),
            field<&open_orders::unlisted>("unlisted").described_as("Older open orders that did not fit in the lists.")};
  }
};

using day_report = facts<day_totals, open_orders>;

struct closing {
  timestamp closed_at{};
  std::optional<money> cash_counted{}, cash_difference{};
  std::string note{};
  std::optional<calendar_date> corrected_to{};
  static field_list fields() {
    return {field<&closing::closed_at>("closedAt"),
            field<&closing::cash_counted>("cashCounted").described_as("Null if the cash was not counted."),
            field<&closing::cash_difference>("cashDifference").described_as("Negative: cash is missing."), field<&closing::note>("note"),
            field<&closing::corrected_to>("correctedTo")
                .described_as("Set if this day was opened in error: the day that the till returned to.")};
  }
};

/// A count of the cash in the drawer that does not close the day.
struct interim_count {
  calendar_date day{};
  timestamp counted_at{};
  money cash_counted{}, cash_difference{};
  std::string note{};
  static field_list fields() {
    return {field<&interim_count::day>("day"), field<&interim_count::counted_at>("countedAt"),
            field<&interim_count::cash_counted>("cashCounted"),
            field<&interim_count::cash_difference>("cashDifference").described_as("Negative: cash is missing."),
            field<&interim_count::note>("note")};
  }
};

}  // namespace cafe
