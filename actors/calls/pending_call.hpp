// The in-memory state of a call that is still in the outbox. The state is small, because the call itself is read from the outbox for each
// attempt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/process/assertion.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

enum class call_phase : std::uint8_t {
  received,     ///< the call is in the dispatcher's inbox
  blocked,      ///< an earlier call of its group has not ended
  eligible,     ///< the call is first in its group, and waits for a slot
  backing_off,  ///< the last attempt has failed, and the call waits for its retry
  ready,        ///< the call has a slot, and waits for the circuit breaker and the rate limit
  paused,       ///< the service's calls are paused after a restore
  in_flight,    ///< a request has been sent, and has not finished
  ending,       ///< the call has a result, which is not durable yet
};

constexpr bool is_valid_transition(call_phase from, call_phase to) noexcept {
  using enum call_phase;
  switch (from) {
    case received: return to == eligible || to == blocked;
    case blocked:
    case backing_off:
    case paused: return to == eligible;
    case eligible: return to == ready || to == ending;
    case ready: return to == in_flight || to == paused || to == backing_off || to == ending;
    case in_flight: return to == ready || to == backing_off || to == ending;
    case ending: break;
  }
  return false;
}

class pending_call {
 public:
  explicit pending_call(const storage::outbox_ref& at) : ref(at) {}

  call_phase phase() const noexcept { return phase_; }
  void move_to(call_phase next) noexcept {
    assert_that(is_valid_transition(phase_, next), "a call passes through its phases in order");
    phase_ = next;
  }

  const storage::outbox_ref ref;
  std::size_t group = 0;                    ///< the call's group, as a message_groups::name
  std::optional<std::int64_t> recorded_ms;  ///< when the call was recorded, on the steady clock; nullopt until computed
  std::uint32_t tries = 0;
  bool may_have_executed = false;  ///< the service may have executed an attempt that this dispatcher made
  bool is_resolved = false;        ///< an operator has recorded a result, so the call ends without a further attempt

 private:
  call_phase phase_ = call_phase::received;
};

}  // namespace crema::actors
