#include "report.hpp"

#include <crema/saturating_add.hpp>
#include "shop.hpp"

namespace crema::cafeteria {

namespace {

// `sign`: 1 for a payment, -1 for its cancel.
void count_in_day(rows<daily_sale>& all, const payment_facts& e, const day_of_month& recorded, std::int64_t sign) {
  const auto paid = recorded.day_of_month != 0 ? recorded : nearest_day(e, e.create_time);
  const calendar_date day{std::stoi(e.yyyymm) * 100 + paid.day_of_month};
  auto row = all.last(daily_sale_finder, {std::int64_t{day.yyyymmdd}, e.product_name});
  if (!row) row = compose<daily_sale>(takings{e.yyyymm, day, e.product_name}, row_number{all.next_id()});
  row->orders += sign;
  row->qty += sign * e.qty;
  row->sum_amt = saturating_add(row->sum_amt, sign * e.amt);
  row->cancels += sign < 0 ? 1 : 0;
  all.put(row->row_number, *row);
}

}  // namespace

void apply(rows<daily_sale>& all, const payment_approved& e, const event_meta&) { count_in_day(all, e, e, 1); }

void apply(rows<daily_sale>& all, const payment_canceled& e, const event_meta&) { count_in_day(all, e, e, -1); }

}  // namespace crema::cafeteria
