#include "actors/messaging/circuit_breaker.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::actors {

namespace {
constexpr std::size_t window_calls_max = 10000;  // by count as well as by time, so that a burst does not grow it
}  // namespace

void circuit_breaker::advance(std::int64_t now_ms) {
  if (state_ != circuit_state::open || open_for_ms(now_ms) > 0) return;
  state_ = circuit_state::half_open;
  half_opened_ms_ = now_ms;
  probes_out_ = probes_good_ = 0;
}

void circuit_breaker::note_sender(process::sender_id sender, std::int64_t now_ms) {
  if (std::exchange(last_sender_, sender.origin()).value_or(sender.origin()) == sender.origin()) return;
  has_several_senders_until_ms_ = now_ms + memory_ms();
  if (was_opened_by_one_) close();
}

bool circuit_breaker::admit(std::int64_t now_ms) {
  advance(now_ms);
  if (state_ == circuit_state::closed) return true;
  if (state_ == circuit_state::open || probes_out_ >= settings_.half_open_probes) return false;
  ++probes_out_;
  return true;
}

void circuit_breaker::report(std::int64_t now_ms, call_health result, std::int64_t duration_ms, std::optional<call_details> of) {
  if (state_ == circuit_state::open) return;  // a call from before it opened
  if (state_ == circuit_state::half_open && (of ? of->admitted_ms : now_ms - duration_ms) < half_opened_ms_) return;  // likewise: no probe
  const bool failed = result == call_health::failure;
  const bool slow = duration_ms >= settings_.slow_call.count();
  if (result == call_health::neutral || ((failed || slow) && of && was_charged(*of, now_ms))) {
    if (state_ == circuit_state::half_open && probes_out_ > 0) --probes_out_;
    return;
  }
  if (!failed && !slow) {
    failing_sender_.reset();
    have_several_failed_ = false;
  }
  if (state_ == circuit_state::half_open) {
    if (failed || slow) {
      counts_ = {1, failed ? 1U : 0U, slow ? 1U : 0U};
      open(now_ms);
    } else if (++probes_good_ >= settings_.half_open_probes) {
      close();
    }
    return;
  }
  errors_in_a_row_ = failed ? errors_in_a_row_ + 1 : 0;
  if (!failed) last_success_ms_ = now_ms;
  calls_.push_back({now_ms, failed, slow});
  ++counts_.calls;
  counts_.failed += failed ? 1U : 0U;
  counts_.slow += slow ? 1U : 0U;
  drop_older_than(now_ms - settings_.window.count());
  if (!too_many(now_ms)) return;
  open(now_ms);
  charged_until_ms_.clear();  // any of them may fail a probe, once
}

// Charges all three. Each is forgotten when it has not failed for a window, not counting the time in which the circuit may be open.
bool circuit_breaker::was_charged(const call_details& of, std::int64_t now_ms) {
  if (charged_until_ms_.size() >= window_calls_max) charged_until_ms_.clear();
  const auto charge = [&](std::uint64_t unit) { return std::exchange(charged_until_ms_[unit], now_ms + memory_ms()) > now_ms; };
  const bool is_retry = of.origin != 0 && charge(of.origin);
  const auto sender = of.sender.origin();
  have_several_failed_ = std::exchange(failing_sender_, sender).value_or(sender) != sender || have_several_failed_;
  const bool may_be_load_test = !of.sender.has_budget() && now_ms >= has_several_senders_until_ms_;
  const bool is_of_one_sender = sender != 0 && charge(sender) && !have_several_failed_ && !may_be_load_test;
  return charge(of.aggregate) || is_retry || is_of_one_sender;
}

std::int64_t circuit_breaker::open_for_ms(std::int64_t now_ms) const noexcept {
  return state_ == circuit_state::open ? std::max<std::int64_t>(0, open_until_ms() - now_ms) : 0;
}

void circuit_breaker::drop_older_than(std::int64_t ms) {
  while (!calls_.empty() && (calls_.front().at_ms <= ms || calls_.size() > window_calls_max)) {
    --counts_.calls;
    counts_.failed -= calls_.front().failed ? 1U : 0U;
    counts_.slow -= calls_.front().slow ? 1U : 0U;
    calls_.pop_front();
  }
}

bool circuit_breaker::too_many(std::int64_t now_ms) const noexcept {
  if (settings_.consecutive_errors > 0 && errors_in_a_row_ >= settings_.consecutive_errors) return true;
  // A partner that hangs fails only as many calls per timeout as it has slots. Its earlier successes would outweigh them for long.
  if (errors_in_a_row_ >= settings_.window_calls_min && now_ms - last_success_ms_ >= settings_.call_timeout.count()) return true;
  if (counts_.calls < settings_.window_calls_min) return false;
  return counts_.failed * 100 >= settings_.failure_rate_percent * counts_.calls ||
         (counts_.slow > 0 && counts_.slow * 100 >= settings_.slow_rate_percent * counts_.calls);
}

void circuit_breaker::open(std::int64_t now_ms) {
  at_opening_ = counts_;
  close();
  state_ = circuit_state::open;
  opened_ms_ = now_ms;
  was_opened_by_one_ = last_sender_.value_or(0) != 0 && now_ms >= has_several_senders_until_ms_;
}

void circuit_breaker::close() {
  state_ = circuit_state::closed;
  calls_.clear();
  counts_ = {};
  errors_in_a_row_ = 0;
  was_opened_by_one_ = false;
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
  telemetry::log(telemetry::level::warn, "a circuit changed its state", {{"context", context}, {"state", std::string(name_of(state))}});
}

}  // namespace crema::actors
