#include "actors/runtime/clock.hpp"

#include <algorithm>
#include <cstdlib>

#include "base/telemetry/log.hpp"
#include "core/codec.hpp"
#include "core/json.hpp"
#include "storage/store.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::int64_t slewed_ms = 100;  // so much is let be: threads would write it by turns

constexpr std::size_t parts_of_range = 100;
constexpr std::size_t places_max = parts_of_range + 2;  // one more at each end, so that the whole range lies between them

}  // namespace

guarded_clock::guarded_clock(const clock& machine, std::chrono::milliseconds jump_min, std::chrono::milliseconds settle)
    : machine_(machine), jump_min_ms_(jump_min.count()), settle_ms_(settle.count()), ahead_ms_(machine.wall().ms - machine.steady_ms()) {}

timestamp guarded_clock::wall() const noexcept {
  const auto steady = machine_.steady_ms(), now = machine_.wall().ms;
  const auto expected = steady + ahead_ms_.load(std::memory_order_relaxed);
  const auto off = now - expected;
  auto since = doubted_since_ms_.load(std::memory_order_relaxed);
  if (std::abs(off) <= jump_min_ms_) {
    if (std::abs(off) > slewed_ms) ahead_ms_.store(now - steady, std::memory_order_relaxed);
    if (since != trusted && doubted_since_ms_.compare_exchange_strong(since, trusted))
      telemetry::log(telemetry::level::info, "the machine's clock is right again; its jump was not followed");
    return {now};
  }
  if (since == trusted) {
    if (doubted_since_ms_.compare_exchange_strong(since, steady))
      telemetry::log(telemetry::level::warn, "the machine's clock has jumped; it is followed if it stays so (runtime.clockSettleMs)",
                     {{"by_ms", std::to_string(off)}});
    return {expected};
  }
  if (steady - since < settle_ms_) return {expected};
  if (!doubted_since_ms_.compare_exchange_strong(since, trusted)) return {now};  // another thread follows it
  ahead_ms_ = now - machine_.steady_ms();
  jumped_ms_ += off;
  last_jump_ms_ = off;
  last_jump_at_ms_ = now;
  ++jumps_;
  telemetry::log(telemetry::level::warn,
                 "the machine's clock stays where it has jumped to, and is followed; 'crema verify' tells what was dated by a wrong one",
                 {{"by_ms", std::to_string(off)}, {"now", to_iso_text({now})}});
  return {now};
}

guarded_clock::state guarded_clock::look() const noexcept {
  const auto here = wall().ms;
  const auto off = machine_.wall().ms - here;
  return {std::abs(off) > jump_min_ms_ ? off : 0, jumps_.load(), last_jump_ms_.load(), {last_jump_at_ms_.load()}};
}

record_ages::record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range)
    : time_(time),
      spacing_ms_(std::max<std::int64_t>(1, range.count() / static_cast<std::int64_t>(parts_of_range))),
      began_ms_(time.steady_ms()) {
  if (const auto noted = now.get(storage::table::meta, storage::record_ages_key())) {
    wire::reader in(*noted);
    const auto at_ms = static_cast<std::int64_t>(in.varint());
    while (!in.rest().empty()) places_.push_back({in.varint(), static_cast<std::int64_t>(in.varint())});
    // The last run has gone on for a while after its last note. How long, only the wall clock knows, so little is believed.
    if (!places_.empty()) worked_before_ms_ = places_.back().worked_ms + std::clamp<std::int64_t>(time.wall().ms - at_ms, 0, spacing_ms_);
  }
  if (places_.empty()) places_.push_back({0, 0});  // nothing is known to be old
}

std::chrono::milliseconds record_ages::at_most(std::uint64_t sequence) const {
  const std::lock_guard lock(mutex_);
  const auto behind =
      std::upper_bound(places_.begin(), places_.end(), sequence, [](std::uint64_t s, const place& p) { return s < p.next_sequence; });
  if (behind == places_.begin()) return std::chrono::milliseconds::max();
  return std::chrono::milliseconds(worked_ms() - std::prev(behind)->worked_ms);
}

std::optional<std::string> record_ages::note(std::uint64_t next_sequence) {
  const std::lock_guard lock(mutex_);
  const auto worked = worked_ms();
  if (next_sequence <= places_.back().next_sequence || worked - places_.back().worked_ms < spacing_ms_) return std::nullopt;
  places_.push_back({next_sequence, worked});
  if (places_.size() > places_max) places_.pop_front();
  std::string out;
  wire::put_varint(out, static_cast<std::uint64_t>(time_.wall().ms));
  for (const auto& p : places_) {
    wire::put_varint(out, p.next_sequence);
    wire::put_varint(out, static_cast<std::uint64_t>(p.worked_ms));
  }
  return out;
}

}  // namespace crema::actors
