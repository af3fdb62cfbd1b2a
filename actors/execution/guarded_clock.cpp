#include "actors/execution/guarded_clock.hpp"

#include <chrono>
#include <cstdint>
#include <cstdlib>

#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/json.hpp"

namespace crema::actors {

namespace {

// The clock stores the offset between the wall clock and the steady clock. The offset is updated only when it has drifted by more than this
// value, so that threads rarely contend for that write.
constexpr std::int64_t slewed_ms = 100;

}  // namespace

guarded_clock::guarded_clock(const clock& machine, std::chrono::milliseconds jump_min, std::chrono::milliseconds settle)
    : machine_(machine), jump_min_ms_(jump_min.count()), settle_ms_(settle.count()), ahead_ms_(machine.wall().ms - machine.steady_ms()) {}

timestamp guarded_clock::wall() const noexcept {
  const auto steady = machine_.steady_ms(), now = machine_.wall().ms;
  auto ahead = ahead_ms_.load(std::memory_order_relaxed);
  const auto expected = steady + ahead;
  const auto off = now - expected;
  auto since = jump_seen_at_ms_.load(std::memory_order_relaxed);
  if (std::abs(off) <= jump_min_ms_) {
    if (std::abs(off) > slewed_ms) ahead_ms_.store(now - steady, std::memory_order_relaxed);
    if (since != trusted && jump_seen_at_ms_.compare_exchange_strong(since, trusted))
      telemetry::log(telemetry::level::info, "the system clock is correct again; its jump was ignored");
    return {now};
  }
  if (since == trusted && settle_ms_ > 0) {
    if (jump_seen_at_ms_.compare_exchange_strong(since, steady))
      telemetry::log(telemetry::level::warn, "the system clock has jumped; the new time is accepted if it persists (runtime.clockSettleMs)",
                     {{"by_ms", std::to_string(off)}});
    return {expected};
  }
  if (settle_ms_ > 0 && steady - since < settle_ms_) return {expected};
  if (!ahead_ms_.compare_exchange_strong(ahead, now - steady)) return {now};  // another thread has just followed the jump
  jump_seen_at_ms_ = trusted;
  jumped_ms_ += off;
  last_jump_ms_ = off;
  last_jump_at_ms_ = now;
  ++jumps_;
  telemetry::log(telemetry::level::warn,
                 with_program_name("the system clock has kept its new time after a jump, so the node now uses that time; 'crema verify' "
                                   "reports records with wrong timestamps"),
                 {{"by_ms", std::to_string(off)}, {"now", to_iso_text({now})}});
  return {now};
}

guarded_clock::state guarded_clock::snapshot() const noexcept {
  const auto here = wall().ms;
  const auto off = machine_.wall().ms - here;
  return {std::abs(off) > jump_min_ms_ ? off : 0, jumps_.load(), last_jump_ms_.load(), {last_jump_at_ms_.load()}};
}

}  // namespace crema::actors
