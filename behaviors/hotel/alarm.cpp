#include "alarm.hpp"

namespace crema::hotel {

namespace {

std::string sentence(const message_to& receiver, booking_step step) {
  const bool is_host = receiver.to.starts_with("host");
  switch (step) {
    case booking_step::booked: return is_host ? "Your room is booked" : "Your booking is made";
    case booking_step::paid: return is_host ? "Your room is paid" : "Your payment is approved";
    case booking_step::canceled: return "Your booking is canceled";
    case booking_step::refunded: break;
  }
  return "Your payment is canceled";
}

}  // namespace

// The booking and the payment both send this command, so the steps may arrive in any order. If a step arrives early, the notifications of
// the steps before it are sent first, and their own commands later do nothing.
result<outcome> decide(const alarm& s, const send_alarm& c, const given& g) {
  auto decided = nothing();
  for (auto n = g.exists ? static_cast<int>(s.told_step) + 1 : 0; n <= static_cast<int>(c.told_step); ++n) {
    const auto step = static_cast<booking_step>(n);
    const message_text text{g.setting<std::string>("alarm.prefix") + " " + sentence(c, step)};
    decided = std::move(decided).also<notified>(c, text, create_time{g.now}, told_step{step});
  }
  return decided;
}

std::string alarm_key(const send_alarm& c) { return std::to_string(c.booking) + "|" + c.to; }

}  // namespace crema::hotel
