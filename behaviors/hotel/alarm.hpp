// What guest and host are told of a booking. Each notification is one aggregate, found by what it is about, so that none comes twice.
//
// Pure; called by the notification's entity, one message at a time.
#pragma once

#include <string>

#include "behaviors/core/decider.hpp"
#include "behaviors/hotel/fields.hpp"

namespace crema::hotel {

struct message_to {
  std::string to{};
  static field_list fields() { return {field<&message_to::to>("to").means("\"guest\" or \"host\", and whose number is known.")}; }
};

struct message_text {
  std::string text{};
  static field_list fields() { return {field<&message_text::text>("text").length(0, 1000)}; }
};

/// Of the booking or payment that it tells about.
struct told_status {
  std::string told_status{};
  static field_list fields() { return {field<&told_status::told_status>("toldStatus").hide()}; }
};

struct create_time {
  timestamp create_time{};
  static field_list fields() { return {field<&create_time::create_time>("createTime")}; }
};

// ---- events

using alarm_facts = facts<book_id, message_to, message_text, create_time>;

struct notified : event<"Notified", alarm_facts, hidden<booking>, told_status> {};

// ---- state

struct alarm : state<"alarm", alarm_facts> {};

// ---- commands

struct send_alarm : command<"send_alarm", booking, book_id, message_to, message_text, told_status> {};

/// One notification a booking, text and receiver.
std::string alarm_key(const send_alarm&);

// ---- rules

result<outcome> decide(const alarm&, const send_alarm&, const given&);  // nothing → notified

}  // namespace crema::hotel
