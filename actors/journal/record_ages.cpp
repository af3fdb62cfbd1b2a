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
// The measured range of ages is divided into `parts_of_range` intervals. One extra sample is kept at each end, so that the samples span the
// whole range.
constexpr std::size_t samples_max = parts_of_range + 2;

}  // namespace

record_ages::record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range)
    : time_(time),
      range_(range),
      spacing_ms_(std::max<std::int64_t>(1, range.count() / static_cast<std::int64_t>(parts_of_range))),
      began_ms_(time.steady_ms()) {
  if (const auto noted = now.get(storage::table::meta, storage::record_ages_key())) {
    wire::reader in(*noted);
    const auto at_ms = static_cast<std::int64_t>(in.varint());
    while (!in.rest().empty()) samples_.push_back({in.varint(), static_cast<std::int64_t>(in.varint())});
    // Estimate how long the previous process kept running after its last sample. The estimate uses the wall clock, which may be wrong, so
    // it is capped at one sampling interval.
    if (!samples_.empty()) uptime_before_ms_ = samples_.back().uptime_ms + std::clamp<std::int64_t>(time.wall().ms - at_ms, 0, spacing_ms_);
  }
  if (samples_.empty()) samples_.push_back({0, 0});  // without samples, all existing records count as new
}

std::chrono::milliseconds record_ages::at_most(std::uint64_t sequence) const {
  const lock_guard lock(mutex_);
  const auto behind =
      std::upper_bound(samples_.begin(), samples_.end(), sequence, [](std::uint64_t s, const sample& p) { return s < p.next_sequence; });
  if (behind == samples_.begin()) return std::chrono::milliseconds::max();
  return std::chrono::milliseconds(uptime_ms() - std::prev(behind)->uptime_ms);
}

std::optional<std::string> record_ages::note(std::uint64_t next_sequence) {
  const lock_guard lock(mutex_);
  const auto worked = uptime_ms();
  if (next_sequence <= samples_.back().next_sequence || worked - samples_.back().uptime_ms < spacing_ms_) return std::nullopt;
  samples_.push_back({next_sequence, worked});
  if (samples_.size() > samples_max) samples_.pop_front();
  std::string out;
  wire::put_varint(out, static_cast<std::uint64_t>(time_.wall().ms));
  for (const auto& p : samples_) {
    wire::put_varint(out, p.next_sequence);
    wire::put_varint(out, static_cast<std::uint64_t>(p.uptime_ms));
  }
  return out;
}

}  // namespace crema::actors
