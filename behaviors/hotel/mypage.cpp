#include "mypage.hpp"

namespace crema::hotel {

void apply(rows<mypage>& all, const booked& e, const event_meta& m) {
  all.upsert(m.id, [&](mypage& row) { row = compose<mypage>(e, progress{e.status, row.pay}); });
}

void apply(rows<mypage>& all, const book_shortened& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row.end_date = e.end_date; });
}

void apply(rows<mypage>& all, const book_canceled& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row.book = e.status; });
}

void apply(rows<mypage>& all, const payment_approved& e, const event_meta& m) {
  all.upsert(m.id, [&](mypage& row) { row.pay = e.status; });
}

void apply(rows<mypage>& all, const payment_canceled& e, const event_meta& m) {
  all.update(m.id, [&](mypage& row) { row.pay = e.status; });
}

}  // namespace crema::hotel
