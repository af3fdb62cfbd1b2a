// The receipt of a payment, with the expected time of the phone's delivery. It has the same id as its reservation.
//
// Pure; called by the receipt's entity, one message at a time.
#pragma once

#include <chrono>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::preorder {

enum class receipt_status : std::uint8_t { issued, cancelled };
constexpr auto texts(receipt_status) { return one_of("issued", "receipt_cancelled"); }

/// The time from the payment to the expected delivery. It is computed in UTC, where every day has 24 hours.
inline constexpr std::chrono::days delivery_time{21};

struct payment_id {
  std::int64_t payment_id = 0;
  static field_list fields() { return {field<&payment_id::payment_id>("paidId").at_least(1).described_as("The id of the payment.")}; }
};

struct paid_at {
  timestamp paid_at{};
  static field_list fields() { return {field<&paid_at::paid_at>("paidAt")}; }
};

struct expected_delivery_at {
  timestamp expected_delivery_at{};
  static field_list fields() {
    return {field<&expected_delivery_at::expected_delivery_at>("expectedDeliveryAt").described_as("21 days after the payment.")};
  }
};

using receipt_facts =
    facts<payment_id, reservation_id, user_id, product, status<receipt_status>, expected_delivery_at, created_at, modified_at>;

struct receipt_created : event<"ReceiptCreated", receipt_facts> {};
struct receipt_cancelled : event<"ReceiptCancelled", receipt_facts> {};

struct receipt : state<"receipt", receipt_facts> {};

inline bool archived(const receipt& s) { return s.status == receipt_status::cancelled; }

struct issue_receipt : command<"issue_receipt", payment_id, reservation_id, user_id, product, paid_at> {};
struct cancel_receipt : command<"cancel_receipt"> {};

// Records receipt_created, unless the receipt already exists.
result<outcome> decide(const receipt&, const issue_receipt&, const given&);
// Records receipt_cancelled, unless the receipt is already cancelled.
result<outcome> decide(const receipt&, const cancel_receipt&, const given&);

}  // namespace crema::preorder
