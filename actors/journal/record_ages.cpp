#include "actors/journal/record_ages.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t parts_of_range = 100;
constexpr std::size_t places_max = parts_of_range + 2;  // one more at each end, so that the whole range lies between them

}  // namespace

record_ages::record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range)
    : time_(time),
      range_(range),
      spacing_ms_(std::max<std::int64_t>(1, range.count() / static_cast<std::int64_t>(parts_of_range))),
      began_ms_(time.steady_ms()) {
  if (const auto noted = now.get(storage::table::meta, storage::record_ages_key())) {
    wire::reader in(*noted);
    const auto at_ms = static_cast<std::int64_t>(in.varint());
    while (!in.rest().empty()) places_.push_back({in.varint(), static_cast<std::int64_t>(in.varint())});
    // The previous run continued after its last sample. Only the untrusted wall clock says how long, so that time is capped.
    if (!places_.empty()) worked_before_ms_ = places_.back().worked_ms + std::clamp<std::int64_t>(time.wall().ms - at_ms, 0, spacing_ms_);
  }
  if (places_.empty()) places_.push_back({0, 0});  // nothing is known to be old
}

std::chrono::milliseconds record_ages::at_most(std::uint64_t sequence) const {
  const lock_guard lock(mutex_);
  const auto behind =
      std::upper_bound(places_.begin(), places_.end(), sequence, [](std::uint64_t s, const place& p) { return s < p.next_sequence; });
  if (behind == places_.begin()) return std::chrono::milliseconds::max();
  return std::chrono::milliseconds(worked_ms() - std::prev(behind)->worked_ms);
}

std::optional<std::string> record_ages::note(std::uint64_t next_sequence) {
  const lock_guard lock(mutex_);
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
