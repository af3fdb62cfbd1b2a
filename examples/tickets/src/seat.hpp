// One seat of one show. At most one order has it.
#pragma once

#include <crema/decider.hpp>

namespace domain {

using namespace crema;

struct show_id {
  std::int64_t show_id = 0;
  static field_list fields() { return {field<&show_id::show_id>("showId").mandatory().at_least(1)}; }
};
struct seat_name {
  std::string seat_name;
  static field_list fields() { return {field<&seat_name::seat_name>("seat").mandatory().length(1, 8)}; }
};
struct order_id {
  std::int64_t order_id = 0;
  static field_list fields() { return {field<&order_id::order_id>("orderId")}; }
};
using seat_claim = facts<show_id, seat_name, order_id>;

enum class seat_status { free, taken };
constexpr auto texts(seat_status) { return one_of("Free", "Taken"); }
using seat_facts = facts<seat_claim, status<seat_status>>;

struct seat_taken : event<"SeatTaken", seat_facts> {};
struct seat_released : event<"SeatReleased", seat_facts> {};

struct seat : state<"seat", seat_facts> {};

struct take_seat : command<"take_seat", seat_claim> {};
struct release_seat : command<"release_seat", seat_claim> {};

inline result<outcome> decide(const seat& s, const take_seat& c, const given&) {
  if (s.status == seat_status::taken) return rejection::conflict("Seat " + c.seat_name + " is taken.");
  return record_event<seat_taken>(c, status{seat_status::taken});
}

inline result<outcome> decide(const seat& s, const release_seat& c, const given&) {
  if (s.status == seat_status::free || s.order_id != c.order_id) return nothing();
  return record_event<seat_released>(c, status{seat_status::free});
}

}  // namespace domain
