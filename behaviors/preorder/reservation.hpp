// The pre-reservation of a smartphone, which forms one transaction with its payment. If the payment fails, the reservation is recorded as
// created and cancelled, so it is archived, but its events show the attempt.
//
// Pure; called by the reservation's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include <crema/sender.hpp>
#include "fields.hpp"

namespace crema::preorder {

/// The status of a reservation: the text that the client sent when it reserved, or reservation_cancelled_status after a cancellation.
struct reservation_status {
  std::string status{};
  static field_list fields() { return {field<&reservation_status::status>("status").length(1, 50)}; }
};
inline constexpr std::string_view reservation_cancelled_status = "reservation_cancelled";

struct cancel_notes {
  bool cancelled = false;
  bool unpaid = false;  ///< true if it was cancelled because its payment failed, so there is no payment to reverse
  static field_list fields() {
    return {field<&cancel_notes::cancelled>("cancelled").hide(), field<&cancel_notes::unpaid>("unpaid").hide()};
  }
};

using reservation_facts = facts<user_id, user_address, product, card_no, reservation_status, created_at, modified_at, cancel_notes>;

struct reservation_created : event<"ReservationCreated", reservation_facts> {};
struct reservation_cancelled : event<"ReservationCancelled", reservation_facts> {};

struct reservation : state<"preReservation", reservation_facts> {};

inline bool archived(const reservation& s) { return s.cancelled; }

struct wanted_status {
  std::string status = "order";
  static field_list fields() {
    return {field<&wanted_status::status>("status").length(1, 50).described_as(
        "The initial status of the reservation. Customers must leave it out.")};
  }
};

struct reserve : command<"reserve", user_id, user_address, product, card_no, wanted_status, sender> {};
struct cancel_reservation : command<"cancel_reservation", sender> {};

// Asks the payment, and then records reservation_created.
result<outcome> decide(const reservation&, const reserve&, const given&);
// Records reservation_cancelled. A customer can cancel only before the expected delivery.
result<outcome> decide(const reservation&, const cancel_reservation&, const given&);

}  // namespace crema::preorder
