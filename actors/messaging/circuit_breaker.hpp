// A circuit breaker: stops asks to a failing or slow partner for a while. Pure: time is passed in. Not thread-safe.
//
// The circuit judges the partner as a whole. So an aggregate that keeps failing or being slow counts once, and so does a request that is
// retried. And it opens, or opens again after a probe, only if the last call of most recent senders has failed or was slow, and those are
// at least `failing_senders_min`. A call without a known sender counts as a sender of its own. If no sender is known, as in a load test
// without sign-in, the thresholds alone decide.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include <crema/principal.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/execution/clock.hpp"
#include "actors/settings.hpp"
#include "core/base/process/sender_id.hpp"

namespace crema::actors {

enum class call_health : std::uint8_t {
  success,
  failure,
  neutral,  ///< says nothing about the partner's health (it is switched off, or the caller gave up)
};

class circuit_breaker {
 public:
  /// More than one person has at hand, who can call with an account and as a guest.
  static constexpr std::uint32_t failing_senders_min = 3;

  /// The sender that a call counts for. All guests are one sender, because a guest can have any number of keys and addresses.
  static process::sender_id sender_of(const principal& who, process::sender_id of_request) noexcept;

  explicit circuit_breaker(const bulkhead_settings& s) : settings_(s) {}

  /// An open circuit becomes half open when its time has passed.
  void advance(std::int64_t now_ms);
  /// Whether a call may proceed now. A half-open circuit limits concurrent probes.
  bool admit(std::int64_t now_ms);
  struct call_details {
    std::uint64_t aggregate = 0;  ///< any number that identifies it; 0: the call has reached none
    std::int64_t admitted_ms = 0;
    std::uint64_t origin = 0;        ///< identifies the request or message that has caused the call; 0: unknown
    process::sender_id sender = {};  ///< from sender_of()
  };
  /// Each admitted call reports once. `duration_ms`: the partner's own time.
  void report(std::int64_t now_ms, call_health result, std::int64_t duration_ms, std::optional<call_details> of = {});

  circuit_state state() const noexcept { return state_; }
  /// Of a circuit that is open.
  std::int64_t open_until_ms() const noexcept { return opened_ms_ + settings_.open_time.count(); }
  /// The remaining open time, or 0 if the circuit is not open.
  std::int64_t open_for_ms(std::int64_t now_ms) const noexcept;

  circuit_counts window() const noexcept { return counts_; }
  /// The window when the circuit last opened. After a failed probe, it contains only that probe.
  circuit_counts at_opening() const noexcept { return at_opening_; }

 private:
  struct call {
    std::int64_t at_ms;
    bool failed;
    bool slow;
    std::uint64_t sender;  // 0: unknown
  };
  struct recent_sender {
    std::uint32_t calls = 0;
    bool fails = false;  // in its last call
  };
  bool was_charged(const call_details& of, std::int64_t now_ms);
  void add(const call& c);
  bool most_senders_fail() const noexcept;
  std::int64_t memory_ms() const noexcept { return (settings_.window + settings_.open_time).count(); }
  void drop_older_than(std::int64_t ms);
  bool too_many(std::int64_t now_ms) const noexcept;
  void open(std::int64_t now_ms);
  void close();

  const bulkhead_settings settings_;
  circuit_state state_ = circuit_state::closed;
  std::deque<call> calls_;
  std::map<std::uint64_t, recent_sender> known_senders_;    // of calls_
  std::uint32_t senders_ = 0, failing_senders_ = 0;         // likewise, with the unknown senders
  std::map<std::uint64_t, std::int64_t> charged_until_ms_;  // by aggregate, and by origin
  circuit_counts counts_, at_opening_;
  std::uint32_t errors_in_a_row_ = 0;
  std::int64_t last_success_ms_ = 0;
  std::int64_t opened_ms_ = 0, half_opened_ms_ = 0;
  std::uint32_t probes_out_ = 0, probes_good_ = 0;
};

/// Shows a circuit in health, metrics and /actuator/circuitbreakers, and logs a change of its state.
void publish_circuit(const circuit_breaker& breaker, bulkhead_status& status, const std::string& context, const clock& time,
                     const std::string& last_error);

}  // namespace crema::actors
