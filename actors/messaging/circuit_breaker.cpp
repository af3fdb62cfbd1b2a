#include "actors/messaging/circuit_breaker.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::actors {

namespace {
// The window is limited by count as well as by time, so that a burst of calls cannot make it grow without bound.
constexpr std::size_t window_calls_max = 10000;
}  // namespace

// The principal (the authenticated identity) is preferred to `of_request`, because a durable message always carries its principal, but
// rarely the sender of the original request.
process::sender_id circuit_breaker::sender_of(const principal& who, process::sender_id of_request) noexcept {
  if (who.kind() == principal_kind::guest) return process::sender_id::guest(0, {});
  const bool is_client = who.kind() == principal_kind::user || who.kind() == principal_kind::device || who.kind() == principal_kind::key;
  return is_client && !who.id().empty() ? process::sender_id::user(who.id()) : of_request;
}

void circuit_breaker::advance(std::int64_t now_ms) {
  if (state_ != circuit_state::open || open_for_ms(now_ms) > 0) return;
  state_ = circuit_state::half_open;
  half_opened_ms_ = now_ms;
  probes_out_ = probes_good_ = 0;
}

bool circuit_breaker::admit(std::int64_t now_ms) {
  advance(now_ms);
  if (state_ == circuit_state::closed) return true;
  if (state_ == circuit_state::open || probes_out_ >= settings_.half_open_probes) return false;
  ++probes_out_;
  return true;
}

void circuit_breaker::report(std::int64_t now_ms, call_health result, std::int64_t duration_ms, std::optional<call_details> of) {
  if (state_ == circuit_state::open) return;  // this call was admitted before the circuit opened
  // A half-open circuit judges the participant only by its trial calls (probes). A call that was admitted before the circuit became half
  // open is not a probe, so its outcome is ignored.
  if (state_ == circuit_state::half_open && (of ? of->admitted_ms : now_ms - duration_ms) < half_opened_ms_) return;
  const bool failed = result == call_health::failure;
  const bool slow = duration_ms >= settings_.slow_call.count();
  if (result == call_health::neutral || ((failed || slow) && of && was_counted(*of, now_ms))) {
    if (state_ == circuit_state::half_open && probes_out_ > 0) --probes_out_;
    return;
  }
  add({now_ms, failed, slow, of ? of->sender.bits : 0});
  drop_older_than(now_ms - settings_.window.count());
  if (state_ == circuit_state::half_open) {
    if (!failed && !slow) {
      if (++probes_good_ >= settings_.half_open_probes) close();
    } else if (most_senders_fail()) {
      counts_ = {1, failed ? 1U : 0U, slow ? 1U : 0U};
      open(now_ms);
    } else if (probes_out_ > 0) {
      --probes_out_;
    }
    return;
  }
  consecutive_errors_ = failed ? consecutive_errors_ + 1 : 0;
  if (!failed) last_success_ms_ = now_ms;
  if (!exceeds_threshold(now_ms) || !most_senders_fail()) return;
  open(now_ms);
  counted_until_ms_.clear();  // forget the counted failures, so that a probe can fail even at an aggregate that has failed before
}

// Returns true if a failure of the same aggregate, or of the same originating request, was already counted, and remembers this failure. A
// failure is remembered for the length of the window plus the circuit's open time.
bool circuit_breaker::was_counted(const call_details& of, std::int64_t now_ms) {
  if (counted_until_ms_.size() >= window_calls_max) counted_until_ms_.clear();
  const auto charge = [&](std::uint64_t unit) { return std::exchange(counted_until_ms_[unit], now_ms + memory_ms()) > now_ms; };
  const bool is_retry = of.origin != 0 && charge(of.origin);
  return (of.aggregate != 0 && charge(of.aggregate)) || is_retry;
}

void circuit_breaker::add(const call& c) {
  calls_.push_back(c);
  ++counts_.calls;
  counts_.failed += c.failed ? 1U : 0U;
  counts_.slow += c.slow ? 1U : 0U;
  recent_sender unknown;
  auto& sender = c.sender != 0 ? known_senders_[c.sender] : unknown;
  if (sender.calls++ == 0) ++senders_;
  if (std::exchange(sender.fails, c.failed || c.slow)) --failing_senders_;
  if (sender.fails) ++failing_senders_;
}

bool circuit_breaker::most_senders_fail() const noexcept {
  return known_senders_.empty() || (failing_senders_ >= failing_senders_min && 2 * failing_senders_ > senders_);
}

std::int64_t circuit_breaker::open_for_ms(std::int64_t now_ms) const noexcept {
  return state_ == circuit_state::open ? std::max<std::int64_t>(0, open_until_ms() - now_ms) : 0;
}

void circuit_breaker::drop_older_than(std::int64_t ms) {
  while (!calls_.empty() && (calls_.front().at_ms <= ms || calls_.size() > window_calls_max)) {
    const auto c = calls_.front();
    calls_.pop_front();
    --counts_.calls;
    counts_.failed -= c.failed ? 1U : 0U;
    counts_.slow -= c.slow ? 1U : 0U;
    recent_sender unknown{1, c.failed || c.slow};
    auto& sender = c.sender != 0 ? known_senders_.at(c.sender) : unknown;
    if (--sender.calls > 0) continue;
    --senders_;
    if (sender.fails) --failing_senders_;
    known_senders_.erase(c.sender);
  }
}

bool circuit_breaker::exceeds_threshold(std::int64_t now_ms) const noexcept {
  if (settings_.consecutive_errors > 0 && consecutive_errors_ >= settings_.consecutive_errors) return true;
  // A participant that hangs causes few failures: each of its slots yields only one failure per call timeout. The earlier successes in the
  // window would keep the failure rate low for a long time. So the circuit also opens after a series of failures, if no call has succeeded
  // for the length of a call timeout.
  if (consecutive_errors_ >= settings_.window_calls_min && now_ms - last_success_ms_ >= settings_.call_timeout.count()) return true;
  if (counts_.calls < settings_.window_calls_min) return false;
  return counts_.failed * 100 >= settings_.failure_rate_percent * counts_.calls ||
         (counts_.slow > 0 && counts_.slow * 100 >= settings_.slow_rate_percent * counts_.calls);
}

void circuit_breaker::open(std::int64_t now_ms) {
  at_opening_ = counts_;
  close();
  state_ = circuit_state::open;
  opened_ms_ = now_ms;
}

void circuit_breaker::close() {
  state_ = circuit_state::closed;
  calls_.clear();
  known_senders_.clear();
  senders_ = failing_senders_ = 0;
  counts_ = {};
  consecutive_errors_ = 0;
}

void publish_circuit(const circuit_breaker& breaker, bulkhead_status& status, const std::string& context, const clock& time,
                     const std::string& last_error) {
  const auto window = breaker.window();
  status.calls.store(window.calls, std::memory_order_relaxed);
  status.window_failed.store(window.failed, std::memory_order_relaxed);
  status.window_slow.store(window.slow, std::memory_order_relaxed);
  const auto state = breaker.state();
  if (status.state.load(std::memory_order_relaxed) == state) return;
  status.state.store(state, std::memory_order_relaxed);
  if (const auto at_opening = breaker.at_opening(); state == circuit_state::open)
    status.opening.set(circuit_opening{time.wall(), at_opening, at_opening.failed > 0 ? last_error : std::string()});
  telemetry::log(telemetry::level::warn, "the circuit breaker of a context changed its state",
                 {{"context", context}, {"state", std::string(name_of(state))}});
}

}  // namespace crema::actors
