#include "customercenter.hpp"

namespace cafe {

namespace {

// A canceled order continues in the background until the cancel has succeeded or failed, so its progress is kept but not shown.
void move_on(rows<mypage>& all, const drink_facts& e, mypage_status progress) {
  all.update(e.order_id, [&](mypage& row) {
    row.progress = progress;
    if (row.status != mypage_status::order_canceled) row.status = progress;
  });
}

void begin_row(rows<mypage>& all, const auto& e, const event_meta& m, mypage_status first) {
  all.put(m.id,
          compose<mypage>(e, order_id{m.number()}, status{first}, progress{mypage_status::ordered}, payment_url{}, refund{}, receipts{}));
}

}  // namespace

void apply(rows<mypage>& all, const ordered& e, const event_meta& m) { begin_row(all, e, m, mypage_status::ordered); }

void apply(rows<mypage>& all, const order_canceled&, const event_meta& m) {
  all.update(m.id, [](mypage& row) { row.status = mypage_status::order_canceled; });
}

void apply(rows<mypage>& all, const order_cancel_reverted&, const event_meta& m) {
  all.update(m.id, [](mypage& row) { row.status = row.progress; });
}

void apply(rows<mypage>& all, const payment_requested& e, const event_meta& m) { begin_row(all, e, m, mypage_status::awaiting_payment); }

void apply(rows<mypage>& all, const payment_page_ready& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row.payment_url = e.payment_url; });
}

void apply(rows<mypage>& all, const order_closed& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) {
    row.payment_url.reset();
    row.status = e.status == order_status::expired          ? mypage_status::expired
                 : e.status == order_status::payment_failed ? mypage_status::payment_failed
                                                            : mypage_status::order_canceled;
  });
}

void apply(rows<mypage>& all, const refund_changed& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { static_cast<refund&>(row) = e; });
}

void apply(rows<mypage>& all, const unpaid_order_amended& e, const event_meta& m) { begin_row(all, e, m, mypage_status::awaiting_payment); }

void apply(rows<mypage>& all, const return_facts& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) {
    row = compose<mypage>(row, e);
    if (e.status == order_status::order_canceled) row.status = mypage_status::order_canceled;
  });
}

void apply(rows<mypage>& all, const receipt_attached& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) {
    static_cast<pickup&>(row) = e;
    row.receipts.push_back(e.issued);
  });
}

void apply(rows<mypage>& all, const receipted& e, const event_meta&) { move_on(all, e, mypage_status::receipted); }

void apply(rows<mypage>& all, const made& e, const event_meta&) { move_on(all, e, mypage_status::made); }

void apply(rows<mypage>& all, const put_back& e, const event_meta&) { move_on(all, e, mypage_status::ordered); }

void apply(rows<mypage>& all, const handed_over& e, const event_meta&) { move_on(all, e, mypage_status::handed_over); }

void apply(rows<pickup_row>& all, const drink_facts& e, const event_meta&) {
  if (e.status == drink_status::handed_over || e.status == drink_status::drink_canceled) return all.erase(e.order_id);
  all.put(e.order_id, compose<pickup_row>(e));
}

}  // namespace cafe
