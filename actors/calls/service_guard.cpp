#include "actors/calls/service_guard.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace crema::actors {

service_guard::service_guard(const context_declaration& context, const service_settings& settings, context_status& status,
                             const clock& time, shard_id shards)
    : context_(context),
      status_(status),
      time_(time),
      rate_(settings.rate_per_second, shards),
      queue_wait_max_us_(settings.queue_wait_max.count() * 1000) {}

void service_guard::advance() {
  if (breaker_.state() == circuit_state::open) breaker_.advance(time_.steady_ms());
}

service_guard::admission service_guard::admit() {
  const auto now_us = time_.steady_us(), now_ms = now_us / 1000;
  if (const auto wait_us = rate_.wait_us(now_us); wait_us > 0) return {false, now_ms + (wait_us + 999) / 1000};
  if (!breaker_.admit(now_ms)) return {};
  rate_.take(now_us);
  admission_.on_started(now_us);
  ++status_.bulkhead.passed;
  return {true};
}

// Only a call's first failure counts against the service, because repeated failures may be caused by the call itself.
void service_guard::report(const call_attempt& c, const exchange_report& exchange, const call_result& v) {
  const bool failed = !exchange.response || exchange.response->status >= 500 || (v.is == call_result::kind::retry && !c.lookup);
  auto health = failed ? call_health::failure : call_health::success;
  if (v.is == call_result::kind::unauthorized || (failed && (c.state->tries > 0 || c.lookup))) health = call_health::neutral;
  if (failed) ++(exchange.http && exchange.http->error == "timeout" ? status_.bulkhead.timed_out : status_.bulkhead.failed);
  if (health == call_health::failure) last_error_ = v.reason;
  const auto now_us = time_.steady_us();
  const bool may_be_slow = c.declared_in(context_).takes_up_to.count() > 0;
  breaker_.report(now_us / 1000, health, may_be_slow ? 0 : now_us / 1000 - c.began_us / 1000);
  if (!failed && !may_be_slow) admission_.on_finished(now_us, now_us - c.began_us);
}

void service_guard::publish(const load& now) {
  publish_circuit(breaker_, status_.bulkhead, context_.name, time_, last_error_);
  status_.bulkhead.in_flight.store(static_cast<std::uint32_t>(now.in_flight), std::memory_order_relaxed);
  status_.bulkhead.queued.store(static_cast<std::uint32_t>(now.queued), std::memory_order_relaxed);
  const auto now_ms = time_.steady_ms();
  const bool all_probes_taken = breaker_.state() == circuit_state::half_open && now.has_probe_ready;
  const auto open_for = breaker_.open_for_ms(now_ms);
  status_.service.rejects_until_ms = all_probes_taken ? std::numeric_limits<std::int64_t>::max() : open_for > 0 ? now_ms + open_for : 0;
  limit_queue(now);
}

// Computes how many calls to the service may be pending. A call that is already in the journal is never dropped, so the limit is enforced
// before a call is recorded. At the limit, a client's request is rejected if it would make a call that is declared with fails_fast().
// Other calls are still accepted.
void service_guard::limit_queue(const load& now) {
  const auto now_us = time_.steady_us();
  if (const auto rejected = status_.bulkhead.rejected.load(); std::exchange(rejected_before_, rejected) != rejected && now.is_saturated)
    admission_.on_rejected(now_us, status_.bulkhead.queued);
  const auto room =
      std::min(admission_.room_for_new_work(now_us, queue_wait_max_us_, now.slots), rate_.requests_within(queue_wait_max_us_));
  status_.service.calls_max = static_cast<std::int64_t>((now.is_saturated ? now.in_flight : now.slots) + room);
}

}  // namespace crema::actors
