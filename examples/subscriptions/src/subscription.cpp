// The rules of a subscription. It renews at 9 o'clock in the customer's time zone, on the monthly anniversary of its first day.
#include "subscription.hpp"

#include <crema/calendar.hpp>

namespace domain {

namespace {

timestamp renewal_time(const billing_cycle& cycle, const terms& agreed) {
  return to_instant(add_months(cycle.first_day, cycle.months), std::chrono::hours(9), agreed.time_zone);
}

outcome begin_period(outcome decided, const subscribed& s, const billing_cycle& cycle) {
  const billing_cycle next{cycle.first_day, cycle.months + 1};
  const period billed{add_months(cycle.first_day, cycle.months), add_days(add_months(next.first_day, next.months), -1)};
  return std::move(decided).also<period_began>(s, billed, next).then_at("renewal", renewal_time(next, s), compose<renew>(next));
}

}  // namespace

// One point for each euro. The first release gave one for each payment, which is why the context has version 2.
void evolve(subscription& s, const payment_received& e) { s.points += e.price.amount / 100; }

result<outcome> decide(const subscription&, const subscribe& c, const given& g) {
  const auto* const chosen = g.find<plan>(c.plan_id);
  if (chosen == nullptr) return rejection::invalid("planId", "There is no such plan; choose one of /plans.");
  const auto first = compose<subscribed>(c, *chosen, billing_key{g.random_token()});
  return begin_period(record_event(first), first, {day_of(to_local(g.now, c.time_zone))});
}

// A renewal that became a dead letter may be replayed at any later time.
result<outcome> decide(const subscription& s, const renew& c, const given&) {
  const bool is_current = s.is_active() && c.first_day == s.first_day && c.months == s.months;
  return is_current ? begin_period(nothing(), compose<subscribed>(s), s) : nothing();
}

result<outcome> decide(const subscription&, const note_payment& c, const given&) { return record_event<payment_received>(c); }

result<outcome> decide(const subscription& s, const pause_subscription&, const given&) {
  return s.is_active() ? record_event<paused>(status{subscription_status::paused}).cancelling_timer("renewal") : nothing();
}

// If the last period has ended during the pause, a new billing cycle begins today.
result<outcome> decide(const subscription& s, const resume_subscription&, const given& g) {
  if (!s.is_paused()) return rejection::conflict("This subscription is not paused.");
  auto active = record_event<resumed>(status{subscription_status::active});
  if (const auto due = renewal_time(s, s); g.now < due) return std::move(active).then_at("renewal", due, compose<renew>(s));
  return begin_period(std::move(active), compose<subscribed>(s), {day_of(to_local(g.now, s.time_zone))});
}

result<outcome> decide(const subscription& s, const cancel_subscription&, const given& g) {
  return record_once<canceled>(s, g, status{subscription_status::canceled}).cancelling_timer("renewal");
}

}  // namespace domain
