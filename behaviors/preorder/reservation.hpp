// The pre-reservation of a smartphone, atomic with its payment. A failed reservation is archived, and keeps its events.
//
// Pure; called by the reservation's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include <crema/sender.hpp>
#include "fields.hpp"

namespace crema::preorder {

/// The status that the client sent, until the reservation is cancelled.
struct reservation_status {
  std::string status{};
  static field_list fields() { return {field<&reservation_status::status>("status").length(1, 50)}; }
};
inline constexpr std::string_view reservation_cancelled_status = "reservation_cancelled";

struct cancel_notes {
  bool cancelled = false;
  bool unpaid = false;  ///< cancelled because its payment failed: there is no payment to reverse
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
    return {field<&wanted_status::status>("status").length(1, 50).described_as("The client's id for the reservation.")};
  }
};

struct reserve : command<"reserve", user_id, user_address, product, card_no, wanted_status, sender> {};
struct cancel_reservation : command<"cancel_reservation", sender> {};

result<outcome> decide(const reservation&, const reserve&, const given&);  // nothing → asks the payment → reservation_created
result<outcome> decide(const reservation&, const cancel_reservation&, const given&);  // → reservation_cancelled

}  // namespace crema::preorder
