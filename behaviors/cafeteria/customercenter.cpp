#include "customercenter.hpp"

namespace crema::cafeteria {

namespace {

// The barista may still work on the drink of a canceled order until the cancellation has succeeded or failed. So the progress is always
// stored, but is not shown as the status while the order is canceled.
void update_progress(rows<mypage>& all, const drink_facts& e, mypage_status progress) {
  all.update(e.order_id, [&](mypage& row) {
    row.progress = progress;
    if (row.status != mypage_status::order_canceled) row.status = progress;
  });
}

void append_to_ledger(rows<sale_page>& all, const sale_facts& e, std::int64_t amt) {
  all.append(compose<sale_page>(e, entered_amt{amt}, running_sum{e.sum_amt}));
}

}  // namespace

void apply(rows<mypage>& all, const ordered& e, const event_meta& m) {
  all.put(m.id, compose<mypage>(e, order_id{m.id}, status{mypage_status::ordered}, progress{mypage_status::ordered}));
}

void apply(rows<mypage>& all, const order_canceled&, const event_meta& m) {
  all.update(m.id, [](mypage& row) { row.status = mypage_status::order_canceled; });
}

void apply(rows<mypage>& all, const order_cancel_reverted&, const event_meta& m) {
  all.update(m.id, [](mypage& row) { row.status = row.progress; });
}

void apply(rows<mypage>& all, const receipted& e, const event_meta&) { update_progress(all, e, mypage_status::receipted); }

void apply(rows<mypage>& all, const made& e, const event_meta&) { update_progress(all, e, mypage_status::made); }

void apply(rows<orderinfo>& all, const drink_facts& e, const event_meta&) { all.put(e.order_id, compose<orderinfo>(e)); }

void apply(rows<sale_page>& all, const sale_counted& e, const event_meta&) { append_to_ledger(all, e, e.amt); }

void apply(rows<sale_page>& all, const sale_uncounted& e, const event_meta&) { append_to_ledger(all, e, -e.amt); }

}  // namespace crema::cafeteria
