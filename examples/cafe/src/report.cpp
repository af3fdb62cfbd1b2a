#include "report.hpp"

#include <utility>

namespace cafe {

namespace {

void count_in_day(rows<daily_sale>& all, const receipt& r, const line& l, std::int64_t orders) {
  auto row = all.last(daily_sale_finder, {std::int64_t{r.day.yyyymmdd}, l.product_name, l.tax_rate, static_cast<std::int64_t>(r.method)});
  if (!row || row->sum_amt.currency != l.amt.currency)
    row = compose<daily_sale>(takings{r.day, l.product_name, l.tax_rate, r.method}, row_id{all.next_id()});
  row->orders += orders;
  row->qty += l.qty;
  row->cancels += orders < 0 ? 1 : 0;
  row->sum_amt += l.amt;
  row->refunds -= r.kind == receipt_kind::refund ? l.amt : zero_like(l.amt);
  row->tax += l.tax;
  row->net += l.amt - l.tax;
  all.put(row->row_id, *row);
}

}  // namespace

void apply(rows<daily_sale>& all, const receipt_issued& e, const event_meta&) {
  if (e.issued.is_test()) return;
  auto orders = e.order_count;
  for (const auto& l : e.issued.lines) count_in_day(all, e.issued, l, std::exchange(orders, 0));
}

}  // namespace cafe
