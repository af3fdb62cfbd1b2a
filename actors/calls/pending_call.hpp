// The state of a call that has not left the outbox yet. It is small, because the call itself is read from the outbox for each attempt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/process/assertion.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

enum class call_phase : std::uint8_t {
  received,     ///< in the inbox
  blocked,      ///< an earlier call of its group has not ended
  eligible,     ///< the first of its group; waits for a slot
  backing_off,  ///< its last attempt has failed
  ready,        ///< has a slot; waits for the circuit and the rate limit
  paused,       ///< its service is paused after a restore
  in_flight,    ///< a request is open
  ending,       ///< has a result, which is not durable yet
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
  std::size_t group = 0;                    ///< message_groups::name
  std::optional<std::int64_t> recorded_ms;  ///< steady clock; nullopt until computed
  std::uint32_t tries = 0;
  bool may_have_executed = false;  ///< an attempt by this actor may have been executed
  bool is_resolved = false;        ///< an operator has recorded its result, so it ends without an attempt when its turn comes

 private:
  call_phase phase_ = call_phase::received;
};

}  // namespace crema::actors
