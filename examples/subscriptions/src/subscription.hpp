// A subscription: its fields, events, state and commands.
#pragma once

#include "plan.hpp"

namespace domain {

struct customer {
  std::string email;
  static field_list fields() { return {field<&customer::email>("email").mandatory().length(3, 254).is_personal().identifies_person()}; }
};
struct terms {
  std::int64_t plan_id = 0;
  std::string time_zone = "UTC";
  static field_list fields() {
    return {field<&terms::plan_id>("planId").mandatory().at_least(1),
            field<&terms::time_zone>("timeZone").with_format(text_format::time_zone)};
  }
};
/// The next invoice is due `months` months after the first day.
struct billing_cycle {
  calendar_date first_day;
  std::int64_t months = 0;
  static field_list fields() { return {field<&billing_cycle::first_day>("firstDay"), field<&billing_cycle::months>("months")}; }
};
struct period {
  calendar_date start, end;
  static field_list fields() { return {field<&period::start>("periodStart"), field<&period::end>("periodEnd")}; }
};
/// A random key, which stays unique even if a restore causes the subscription's id to be reused.
struct billing_key {
  std::string key;
  static field_list fields() { return {field<&billing_key::key>("billingKey")}; }
};
struct loyalty {
  std::int64_t points = 0;
  static field_list fields() { return {field<&loyalty::points>("points")}; }
};

enum class subscription_status { active, paused, canceled };
constexpr auto texts(subscription_status) { return one_of("Active", "Paused", "Canceled"); }

struct subscribed : event<"Subscribed", customer, terms, price, hidden<billing_key>> {};
struct period_began : event<"PeriodBegan", customer, price, period, billing_cycle, hidden<billing_key>> {};
struct payment_received : event<"PaymentReceived", price> {};
struct paused : event<"Paused", status<subscription_status>> {};
struct resumed : event<"Resumed", status<subscription_status>> {};
struct canceled : event<"Canceled", status<subscription_status>> {};

struct subscription
    : state<"subscription", customer, terms, price, hidden<billing_key>, billing_cycle, period, loyalty, status<subscription_status>> {
  bool is_active() const { return status == subscription_status::active; }
  bool is_paused() const { return status == subscription_status::paused; }
};

struct subscribe : command<"subscribe", customer, terms> {};
struct renew : command<"renew", billing_cycle> {};
struct note_payment : command<"note_payment", price> {};
struct pause_subscription : command<"pause_subscription"> {};
struct resume_subscription : command<"resume_subscription"> {};
struct cancel_subscription : command<"cancel_subscription"> {};

void evolve(subscription&, const payment_received&);

result<outcome> decide(const subscription&, const subscribe&, const given&);
result<outcome> decide(const subscription&, const renew&, const given&);
result<outcome> decide(const subscription&, const note_payment&, const given&);
result<outcome> decide(const subscription&, const pause_subscription&, const given&);
result<outcome> decide(const subscription&, const resume_subscription&, const given&);
result<outcome> decide(const subscription&, const cancel_subscription&, const given&);

}  // namespace domain
