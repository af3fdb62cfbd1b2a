#include "preorder.hpp"

#include <utility>

#include <crema/system_builder.hpp>
#include "my_reservation.hpp"
#include "payment.hpp"
#include "receipt.hpp"
#include "reservation.hpp"

namespace crema::preorder {

system_declaration preorder() {
  system_builder s("preorder");
  s.spring_compatible();

  s.context<reservation>("prereservation", "preReservation", "preReservations")
      .handles<reserve, cancel_reservation>()
      .records<reservation_created, reservation_cancelled>()
      .on_create<reserve>()
      .placed_by<reserve>(&reserve::user_id)
      .asks<pay_reservation>()
      .on_remove<cancel_reservation>()
      .index(&reservation::created_at)
      .index(&reservation::user_id, &reservation::created_at)
      .permits_own("customer", &reservation::user_id, {"read", "create", "remove"});

  s.context<payment>("payment", "payment", "payments")
      .handles<pay_reservation, cancel_payment>()
      .records<payment_created, payment_cancelled>()
      .finder("findByPreReservationId", &payment::reservation_id)
      .permits_own("customer", &payment::user_id, {"read"});

  s.context<receipt>("receipt", "receipt", "receipts")
      .handles<issue_receipt, cancel_receipt>()
      .records<receipt_created, receipt_cancelled>()
      .finder("findByPaidId", &receipt::payment_id)
      .permits_own("customer", &receipt::user_id, {"read"});

  s.context("myreservation");

  // Policies.
  s.whenever<reservation_cancelled>().unless(&reservation_cancelled::unpaid).tell<cancel_payment>();

  s.whenever<payment_created>().tell<issue_receipt>(
      [](const payment_created& e, const event_meta& m) { return compose<issue_receipt>(e, payment_id{m.id}, paid_at{e.created_at}); });
  s.whenever<payment_cancelled>().tell<cancel_receipt>();

  // Invariants. Each is checked separately for each reservation.
  s.invariant("payments", "Each valid reservation has a payment.")
      .left("reservations", adds<reservation_created>, subtracts<reservation_cancelled>)
      .right("payments", adds<payment_created>, subtracts<payment_cancelled>);

  s.invariant("receipts", "Each valid payment has a receipt.")
      .left("payments", adds<payment_created>, subtracts<payment_cancelled>)
      .right("receipts", adds<receipt_created>, subtracts<receipt_cancelled>);

  // Views.
  s.view<my_reservation>("myreservation", "myReservation", "myReservations")
      .per_aggregate()
      .projects<reservation_created, reservation_cancelled, payment_created, payment_cancelled, receipt_created, receipt_cancelled>()
      .finder("findByUserId", &my_reservation::user_id)
      .permits_own("customer", &my_reservation::user_id, {"read"});

  return std::move(s).build();
}

}  // namespace crema::preorder
