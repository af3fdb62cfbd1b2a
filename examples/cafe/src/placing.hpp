// How an order is placed: who may order and when, and how it is to be paid.
//
// Pure; called by the order's entity, one message at a time.
#pragma once

#include <crema/sender.hpp>
#include "order.hpp"

namespace cafe {

/// The phone number is optional, because guests and customers at the counter have none.
struct optional_phone_number {
  std::optional<std::string> phone{};
  static field_list fields() { return {phone_field<&optional_phone_number::phone>()}; }
};

struct ignores_opening_hours {
  bool ignores_opening_hours = false;
  static field_list fields() {
    return {field<&ignores_opening_hours::ignores_opening_hours>("ignoreOpeningHours")
                .described_as("Staff may sell while the shop is closed.")};
  }
};

struct place_order
    : command<"place_order", basket, tender, optional_phone_number, contact, ignores_opening_hours, sender, guest_digest, guest_network> {};

result<outcome> decide(const order&, const place_order&, const given&);  // Cash, Terminal → ordered; else payment_requested

}  // namespace cafe
