// The view for guests and hosts. It has one row for each booking, with the same id as the booking.
#pragma once

#include <crema/declaration.hpp>
#include "book.hpp"
#include "pay.hpp"

namespace crema::hotel {

/// The status of the booking and its payment.
struct progress {
  std::optional<book_status> book{};
  std::optional<pay_status> pay{};
  static field_list fields() { return {field<&progress::book>("bookStatus"), field<&progress::pay>("payStatus")}; }
};

struct mypage : row<"mypage", paid_stay, progress> {};

void apply(rows<mypage>&, const booked&, const event_meta&);
void apply(rows<mypage>&, const book_shortened&, const event_meta&);
void apply(rows<mypage>&, const book_canceled&, const event_meta&);
void apply(rows<mypage>&, const payment_approved&, const event_meta&);
void apply(rows<mypage>&, const payment_canceled&, const event_meta&);

}  // namespace crema::hotel
