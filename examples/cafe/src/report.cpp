#include "report.hpp"

#include <utility>

namespace cafe {

namespace {

void count_in_day(rows<daily_sale>& all, calendar_date day, const line& l, std::int64_t orders) {
  auto row = all.last(daily_sale_finder, {std::int64_t{day.yyyymmdd}, l.product_name});
  if (!row) row = compose<daily_sale>(takings{day, l.product_name}, row_number{all.next_id()});
  row->orders += orders;
  row->qty += l.qty;
  row->cancels += orders < 0 ? 1 : 0;
  row->sum_amt += l.amt;
  row->refunds -= l.qty < 0 ? l.amt : zero_like(l.amt);
  row->tax += l.tax;
  all.put(row->row_number, *row);
}

}  // namespace

void apply(rows<daily_sale>& all, const receipt_issued& e, const event_meta&) {
  auto orders = e.order_count;
  for (const auto& l : e.issued.lines) count_in_day(all, e.issued.day, l, std::exchange(orders, 0));
}

}  // namespace cafe
