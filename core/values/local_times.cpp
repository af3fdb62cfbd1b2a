#include "core/values/local_times.hpp"

#include <algorithm>

#include <crema/calendar.hpp>
#include "core/values/time_range.hpp"

namespace crema {

timestamp local_times::of(timestamp instant) {
  constexpr std::int64_t day_ms = 86'400'000;
  constexpr std::size_t cached_days_max = 10'000;
  const auto offset_at = [this](std::int64_t at) { return to_local({at}, zone_).ms - at; };
  const auto ms = std::clamp(instant.ms, first_timestamp_ms, last_timestamp_ms);
  const auto day = (ms - first_timestamp_ms) / day_ms;
  if (offsets_ms_.size() == cached_days_max) offsets_ms_.clear();
  const auto [cached, is_new] = offsets_ms_.try_emplace(day);
  if (const auto begin_ms = first_timestamp_ms + day * day_ms; is_new)
    if (const auto offset_ms = offset_at(begin_ms); offset_ms == offset_at(begin_ms + day_ms - 1)) cached->second = offset_ms;
  const auto known_ms = cached->second;
  return {ms + (known_ms ? *known_ms : offset_at(ms))};
}

}  // namespace crema
