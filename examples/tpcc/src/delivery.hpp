// The coordinator of the transaction Delivery. Its aggregates are the result file that clause 2.7.2 asks for.
#pragma once

#include "fields.hpp"

namespace domain {

/// The o_id that was delivered in each district, or 0.
struct delivered {
  std::vector<std::int64_t> delivered;
  static field_list fields() { return {field<&delivered::delivered>("delivered").items(0, 10)}; }
};

struct delivery_made : event<"DeliveryMade", w_id, carrier_id, delivered> {};

struct delivery : state<"delivery", w_id, carrier_id, delivered> {};

struct deliver : command<"deliver", w_id, carrier_id> {};

result<outcome> decide(const delivery&, const deliver&, const given&);

}  // namespace domain
