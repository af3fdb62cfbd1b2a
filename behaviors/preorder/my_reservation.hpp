// The view for customers. It has one row for each reservation, with the same id, which also shows the payment and the receipt. The rows of
// cancelled reservations stay in the view.
#pragma once

#include <crema/declaration.hpp>
#include "payment.hpp"
#include "receipt.hpp"
#include "reservation.hpp"

namespace crema::preorder {

struct row_ids {
  std::optional<std::int64_t> payment_id{};
  std::optional<std::int64_t> receipt_id{};
  static field_list fields() { return {field<&row_ids::payment_id>("paymentId"), field<&row_ids::receipt_id>("receiptId")}; }
};

/// The status of the reservation, its payment and its receipt.
struct progress {
  std::string status{};
  std::optional<payment_status> payment{};
  std::optional<receipt_status> receipt{};
  std::optional<timestamp> expected_delivery_at{};
  static field_list fields() {
    return {field<&progress::status>("reservationStatus"), field<&progress::payment>("paymentStatus"),
            field<&progress::receipt>("receiptStatus"), field<&progress::expected_delivery_at>("expectedDeliveryAt")};
  }
};

struct my_reservation : row<"myReservation", reservation_id, row_ids, user_id, user_address, product, progress> {};

void apply(rows<my_reservation>&, const reservation_created&, const event_meta&);
void apply(rows<my_reservation>&, const reservation_cancelled&, const event_meta&);
void apply(rows<my_reservation>&, const payment_facts&, const event_meta&);
void apply(rows<my_reservation>&, const receipt_facts&, const event_meta&);

}  // namespace crema::preorder
