#include "core/base/telemetry/trace.hpp"

#include <algorithm>
#include <limits>

#include "core/base/telemetry/span_excerpt.hpp"

namespace crema::telemetry {

trace_ring::trace_ring(const trace_settings& s) : settings_(s), shard_spans_max_((s.spans_max + shards - 1) / shards) {}

void trace_ring::record(span s, bool marked) {
  if (shard_spans_max_ == 0) return;
  s.start_us += settings_.wall_ahead_us;
  auto& to = shards_[shard_of(s.context.trace_id, s.failed || marked)];
  const lock_guard lock(to.mutex);
  ++to.fresh;
  if (to.spans.size() < shard_spans_max_) {
    to.spans.push_back(std::move(s));
  } else {
    auto& oldest = to.spans[to.next];
    to.evicted_until_us = std::max(to.evicted_until_us, std::optional(oldest.start_us + oldest.duration_us));
    oldest = std::move(s);
    to.next = (to.next + 1) % shard_spans_max_;
    for (std::size_t at = 0; at < sizeof(span); at += 64) __builtin_prefetch(reinterpret_cast<const char*>(&to.spans[to.next]) + at, 1);
  }
}

std::vector<span> trace_ring::recent(std::size_t limit, std::string_view trace_id) const {
  std::vector<span> found;
  for (const auto& s : shards_) {
    const lock_guard lock(s.mutex);
    const auto size = s.spans.size(), newest = trace_id.empty() ? std::min(limit, size) : size;
    for (std::size_t i = 0; i < newest; ++i) found.push_back(s.spans[(s.next + size - 1 - i) % size]);
  }
  if (!trace_id.empty()) std::erase_if(found, [&](const span& s) { return trace_id_text(s.context) != trace_id; });
  const auto ended_later = [](const span& a, const span& b) { return a.start_us + a.duration_us > b.start_us + b.duration_us; };
  std::stable_sort(found.begin(), found.end(), ended_later);
  if (found.size() > limit) found.resize(limit);
  if (!trace_id.empty()) std::reverse(found.begin(), found.end());
  return found;
}

std::vector<span> trace_ring::find(const std::function<bool(const span&)>& matches) const {
  std::vector<span> found;
  // Search the buffers of failure spans first, so that a failure sorts before a success with the same end time.
  for (auto s = shards_.rbegin(); s != shards_.rend(); ++s) {
    const lock_guard lock(s->mutex);
    for (std::size_t i = 0; i < s->spans.size(); ++i)
      if (const auto& one = s->spans[(s->next + i) % s->spans.size()]; matches(one)) found.push_back(one);
  }
  std::ranges::stable_sort(found, {}, [](const span& s) { return s.start_us + s.duration_us; });
  return found;
}

span_excerpt trace_ring::excerpt(const span_query& wanted) const {
  span_excerpt e;
  e.spans = find([&](const span& s) {
    return wanted.traces.contains(s.context.trace_id) || (s.id == wanted.id && s.kind == wanted.kind && s.where == wanted.context);
  });
  // A full buffer evicts its oldest spans. Read the eviction times only after collecting the spans, so that the result also reports any
  // eviction that happened while the spans were collected.
  for (const auto& trace : wanted.traces) {
    const auto& s = shards_[shard_of(trace, true)];
    const lock_guard lock(s.mutex);
    if (shard_spans_max_ == 0 || s.evicted_until_us)
      e.evicted_until_us[trace] = s.evicted_until_us.value_or(std::numeric_limits<std::int64_t>::max());
  }
  const lock_guard lock(periods_mutex_);
  for (const auto& [number, period] : periods_) e.periods.push_back(period);
  return e;
}

std::uint64_t trace_ring::begin_period(std::uint16_t of_shard, std::uint64_t first_sequence, std::int64_t now_us) {
  const lock_guard lock(periods_mutex_);
  periods_[++last_period_] = {.shard = of_shard, .first_sequence = first_sequence, .began_us = now_us + settings_.wall_ahead_us};
  return last_period_;
}

void trace_ring::end_period(std::uint64_t number, std::uint64_t end_sequence, std::int64_t now_us) {
  const lock_guard lock(periods_mutex_);
  auto& ended = periods_.at(number);
  ended.end_sequence = end_sequence;
  ended.ended_us = now_us + settings_.wall_ahead_us;
  const auto has_ended = [](const auto& p) { return p.second.ended_us != leader_period().ended_us; };
  if (periods_.size() > periods_max) periods_.erase(std::ranges::find_if(periods_, has_ended));
}

trace_ring::taken trace_ring::take_new(std::size_t limit) {
  taken t;
  for (auto& s : shards_) {
    const lock_guard lock(s.mutex);
    const auto size = s.spans.size();
    if (s.fresh > size) {
      t.lost += s.fresh - size;
      s.fresh = size;
    }
    // Take this buffer's oldest spans first, so that the spans left for the next call are the newest.
    for (; s.fresh > 0 && t.spans.size() < limit; --s.fresh) t.spans.push_back(s.spans[(s.next + size - s.fresh) % size]);
  }
  return t;
}

}  // namespace crema::telemetry
