// A circuit breaker: for a while, it rejects the asks to a participant that is failing or slow. It does no I/O, and the caller passes in
// the time. Not thread-safe.
//
// The circuit is meant to reflect the health of the participant as a whole, so one bad aggregate or one client must not open it:
// - An aggregate that keeps failing or being slow counts only once. So does a request that is retried.
// - The circuit opens, or opens again after a probe, only if the last call of most recent senders failed or was slow. There must be at
//   least `failing_senders_min` such senders.
// - Each call without a known sender counts as a separate sender. If no sender is known at all, as in a load test without sign-in, only the
//   thresholds decide.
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
  neutral,  ///< the call says nothing about the participant's health, for example because an operator has stopped the participant
};

class circuit_breaker {
 public:
  /// The circuit opens only if the calls of at least this many senders fail. The value is 3 because one person can act as two senders,
  /// signed in and as a guest, and one person must not be able to open the circuit.
  static constexpr std::uint32_t failing_senders_min = 3;

  /// Returns the sender to which a call is attributed. All guests count as one sender, because a guest can have any number of keys and
  /// addresses.
  static process::sender_id sender_of(const principal& who, process::sender_id of_request) noexcept;

  explicit circuit_breaker(const bulkhead_settings& s) : settings_(s) {}

  /// Makes an open circuit half open, if its open time has passed.
  void advance(std::int64_t now_ms);
  /// Whether a call may proceed now. A half-open circuit limits concurrent probes.
  bool admit(std::int64_t now_ms);
  struct call_details {
    std::uint64_t aggregate = 0;  ///< any number that identifies the called aggregate; 0 if the call reached no aggregate
    std::int64_t admitted_ms = 0;
    std::uint64_t origin = 0;        ///< identifies the request or message that caused the call; 0 if unknown
    process::sender_id sender = {};  ///< from sender_of()
  };
  /// Reports the outcome of a call. Call this exactly once for each admitted call. `duration_ms` is the time that the participant itself
  /// took.
  void report(std::int64_t now_ms, call_health result, std::int64_t duration_ms, std::optional<call_details> of = {});

  circuit_state state() const noexcept { return state_; }
  /// When the open circuit becomes half open. The result is meaningful only while the circuit is open.
  std::int64_t open_until_ms() const noexcept { return opened_ms_ + settings_.open_time.count(); }
  /// The remaining open time, or 0 if the circuit is not open.
  std::int64_t open_for_ms(std::int64_t now_ms) const noexcept;

  circuit_counts window() const noexcept { return counts_; }
  /// The counts of the window at the moment when the circuit last opened. If a failed probe opened it, they count only that probe.
  circuit_counts at_opening() const noexcept { return at_opening_; }

 private:
  struct call {
    std::int64_t at_ms;
    bool failed;
    bool slow;
    std::uint64_t sender;  // 0 if the sender is unknown
  };
  struct recent_sender {
    std::uint32_t calls = 0;
    bool fails = false;  // the sender's last call failed or was slow
  };
  bool was_counted(const call_details& of, std::int64_t now_ms);
  void add(const call& c);
  bool most_senders_fail() const noexcept;
  std::int64_t memory_ms() const noexcept { return (settings_.window + settings_.open_time).count(); }
  void drop_older_than(std::int64_t ms);
  bool exceeds_threshold(std::int64_t now_ms) const noexcept;
  void open(std::int64_t now_ms);
  void close();

  const bulkhead_settings settings_;
  circuit_state state_ = circuit_state::closed;
  std::deque<call> calls_;
  std::map<std::uint64_t, recent_sender> known_senders_;  // the known senders of the calls in `calls_`
  // The number of distinct senders in `calls_`, and how many of them failed in their last call.
  std::uint32_t senders_ = 0, failing_senders_ = 0;
  // For each aggregate and each originating request that has failed, the time until which its further failures are not counted.
  std::map<std::uint64_t, std::int64_t> counted_until_ms_;
  circuit_counts counts_, at_opening_;
  std::uint32_t consecutive_errors_ = 0;
  std::int64_t last_success_ms_ = 0;
  std::int64_t opened_ms_ = 0, half_opened_ms_ = 0;
  std::uint32_t probes_out_ = 0, probes_good_ = 0;
};

/// Publishes the state of a circuit to health, the metrics and /actuator/circuitbreakers, and logs each change of that state.
void publish_circuit(const circuit_breaker& breaker, bulkhead_status& status, const std::string& context, const clock& time,
                     const std::string& last_error);

}  // namespace crema::actors
