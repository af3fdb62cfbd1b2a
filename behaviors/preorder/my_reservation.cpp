#include "my_reservation.hpp"

namespace crema::preorder {

void apply(rows<my_reservation>& all, const reservation_created& e, const event_meta& m) {
  all.upsert(m.id, [&](my_reservation& row) {
    row = compose<my_reservation>(row, e, reservation_id{m.id});
    row.status = e.status;
  });
}

void apply(rows<my_reservation>& all, const reservation_cancelled& e, const event_meta& m) {
  all.update(m.id, [&](my_reservation& row) { row.status = e.status; });
}

void apply(rows<my_reservation>& all, const payment_facts& e, const event_meta& m) {
  all.upsert(m.id, [&](my_reservation& row) {
    row.payment_id = m.id;
    row.payment = e.status;
  });
}

void apply(rows<my_reservation>& all, const receipt_facts& e, const event_meta& m) {
  all.update(m.id, [&](my_reservation& row) {
    row.receipt_id = m.id;
    row.receipt = e.status;
    row.expected_delivery_at = e.expected_delivery_at;
  });
}

}  // namespace crema::preorder
