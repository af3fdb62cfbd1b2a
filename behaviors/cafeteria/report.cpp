#include "report.hpp"

#include <crema/saturating_add.hpp>

namespace crema::cafeteria {

namespace {

void count_in_day(rows<daily_sale>& all, calendar_date day, const line& l, std::int64_t orders) {
  auto row = all.last(daily_sale_finder, {std::int64_t{day.yyyymmdd}, l.product_name});
  if (!row) row = compose<daily_sale>(takings{std::to_string(day.yyyymmdd / 100), day, l.product_name}, row_number{all.next_id()});
  row->orders += orders;
  row->qty += l.qty;
  row->sum_amt = saturating_add(row->sum_amt, l.amt);
  row->cancels += orders < 0 ? 1 : 0;
  row->refunds = saturating_add(row->refunds, l.amt < 0 ? -l.amt : 0);
  row->tax = saturating_add(row->tax, l.tax);
  all.put(row->row_number, *row);
}

// `sign`: 1 for a payment, -1 for its cancel.
void count_payment(rows<daily_sale>& all, const auto& e, std::int64_t sign) {
  if (e.has_receipt) return;
  count_in_day(all, {std::stoi(e.yyyymm) * 100 + e.day_of_month},
               {.product_name = e.product_name, .qty = sign * e.qty, .amt = sign * e.amt}, sign);
}

}  // namespace

void apply(rows<daily_sale>& all, const payment_approved& e, const event_meta&) { count_payment(all, e, 1); }

void apply(rows<daily_sale>& all, const payment_canceled& e, const event_meta&) { count_payment(all, e, -1); }

void apply(rows<daily_sale>& all, const receipt_issued& e, const event_meta&) {
  auto orders = e.order_count;
  for (const auto& l : e.issued.lines) count_in_day(all, e.issued.day, l, std::exchange(orders, 0));
}

}  // namespace crema::cafeteria
