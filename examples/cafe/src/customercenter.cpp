#include "customercenter.hpp"

namespace cafe {

namespace {

mypage_status shown_as(drink_status s) {
  switch (s) {
    case drink_status::payment_approved: return mypage_status::ordered;
    case drink_status::receipted: return mypage_status::receipted;
    case drink_status::made: return mypage_status::made;
    case drink_status::handed_over: return mypage_status::handed_over;
    case drink_status::drink_canceled: break;
  }
  return mypage_status::order_canceled;
}

void begin_row(rows<mypage>& all, const auto& e, const event_meta& m, mypage_status first) {
  all.put(m.id, compose<mypage>(e, order_id{m.id}, status{first}, payment_url{}, refund{}, receipts{}));
}

}  // namespace

void apply(rows<mypage>& all, const ordered& e, const event_meta& m) { begin_row(all, e, m, mypage_status::ordered); }

void apply(rows<mypage>& all, const payment_requested& e, const event_meta& m) { begin_row(all, e, m, mypage_status::awaiting_payment); }

void apply(rows<mypage>& all, const payment_page_ready& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row.payment_url = e.payment_url; });
}

void apply(rows<mypage>& all, const online_payment_failed& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row = compose<mypage>(row, e); });
}

void apply(rows<mypage>& all, const order_closed& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) {
    row.payment_url.reset();
    row.failure = e.failure;
    row.sold_out_product = e.sold_out_product;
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

void apply(rows<mypage>& all, const drink_ordered& e, const event_meta& m) {
  if (!needs_making(e.lines)) apply(all, static_cast<const drink_facts&>(e), m);
}

// A barista's step may come between the void of an order and that of its drink.
void apply(rows<mypage>& all, const drink_facts& e, const event_meta&) {
  all.update(e.order_id, [&](mypage& row) {
    if (row.status != mypage_status::order_canceled) row.status = shown_as(e.status);
  });
}

void apply(rows<pickup_row>& all, const drink_facts& e, const event_meta&) {
  if (e.status == drink_status::handed_over || e.status == drink_status::drink_canceled) return all.erase(e.order_id);
  all.put(e.order_id, compose<pickup_row>(e));
}

}  // namespace cafe
