// The notifications about a booking for its guest and its host. There is one aggregate for each booking and recipient, which removes
// duplicates and sends the notifications in the right order. The view sent_notification lists the individual notifications.
//
// Pure; called by the alarm's entity, one message at a time.
#pragma once

#include <string>

#include <crema/declaration.hpp>
#include "fields.hpp"

namespace crema::hotel {

struct message_to {
  std::string to{};
  static field_list fields() {
    return {field<&message_to::to>("to").described_as("The recipient: \"guest\" or \"host\", followed by the id if it is known.")};
  }
};

struct message_text {
  std::string text{};
  static field_list fields() { return {field<&message_text::text>("text").length(0, 1000)}; }
};

/// The steps of a booking, in order. Each implies all earlier steps.
enum class booking_step : std::uint8_t { booked, paid, canceled, refunded };
constexpr auto texts(booking_step) { return one_of("Booked", "PayApproved", "BookCanceled", "PayCanceled"); }

/// The step of the booking that a notification reports. In the state, it is the latest step that was reported.
struct told_step {
  booking_step told_step{};
  static field_list fields() { return {field<&told_step::told_step>("toldStep").hide()}; }
};

struct create_time {
  timestamp create_time{};
  static field_list fields() { return {field<&create_time::create_time>("createTime")}; }
};

using alarm_facts = facts<book_id, message_to, message_text, create_time>;

struct notified : event<"Notified", alarm_facts, hidden<booking>, told_step> {};

struct alarm : state<"alarm", alarm_facts, told_step> {};

struct send_alarm : command<"send_alarm", booking, book_id, message_to, told_step> {};

/// Returns the key of an alarm, which consists of the booking's id and the recipient.
std::string alarm_key(const send_alarm&);

// Records notified for each step, up to the command's step, that has not been reported yet.
result<outcome> decide(const alarm&, const send_alarm&, const given&);

struct sent_notification : row<"sentNotification", alarm_facts> {};

inline void apply(rows<sent_notification>& all, const notified& e, const event_meta&) { all.append(compose<sent_notification>(e)); }

}  // namespace crema::hotel
