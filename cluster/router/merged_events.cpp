#include "cluster/router/merged_events.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

namespace crema::cluster {

namespace {

// The most events to read ahead from all remote shards together. Reading ahead saves time, because each read of a remote shard takes
// several round trips.
constexpr std::uint32_t events_read_ahead_max = 8192;

struct shard_events {
  event_page page;
  std::size_t taken = 0;
  std::uint32_t limit = 0;  // the limit with which `page` was read

  bool has_event() const noexcept { return taken < page.events.size(); }
  std::uint64_t position() const noexcept { return has_event() ? page.events[taken].offset : page.next; }
};

struct merge_cursor final : event_cursor {
  event_position next;
  std::vector<shard_events> shards;
};

}  // namespace

event_page merged_events(const event_query& query, shard_range shards, const event_sources& sources) {
  auto cursor = std::dynamic_pointer_cast<merge_cursor>(query.trail);
  if (!cursor || cursor->next != query.position()) {
    cursor = std::make_shared<merge_cursor>();
    cursor->next = query.position();
    cursor->shards.resize(shards.count);
  }
  auto& parts = cursor->shards;
  const auto is_missing = [&](shard_id i) { return sources.missing[shards.first + i]; };
  shard_mask was_read;
  const auto read = [&](shard_id i) {
    auto wanted = query;
    wanted.trail.reset();
    wanted.begin_at({std::max(cursor->next.from_in(shards.first + i), parts[i].page.next)});
    if (sources.is_remote(shards.first + i))
      wanted.limit = std::max(query.limit, std::min(2 * parts[i].limit, events_read_ahead_max / shards.count));
    parts[i] = {sources.read(shards.first + i, wanted), 0, wanted.limit};
    was_read.set(i);
  };
  const auto first = [&] {
    return std::ranges::min_element(parts, {}, [&](const shard_events& part) {
      return is_missing(static_cast<shard_id>(&part - parts.data())) ? std::numeric_limits<std::uint64_t>::max() : part.position();
    });
  };

  event_page all;
  for (auto at = first(); all.events.size() < query.limit || !at->has_event(); at = first()) {
    const auto i = static_cast<shard_id>(at - parts.begin());
    if (at->has_event()) {
      all.events.push_back(std::move(at->page.events[at->taken++]));
    } else if (!was_read[i]) {
      read(i);
    } else {
      all.at_end = at->page.at_end;  // no later event may be returned until this shard, the furthest behind, advances
      break;
    }
  }
  auto start = query.from;
  for (const auto& [shard, own] : query.lagging) start = std::min(start, own);
  all.next = std::max(first()->position(), all.events.empty() ? start : all.events.back().offset + 1);
  all.missing = sources.missing;
  for (shard_id i = 0; all.at_end && !all.waits && i < shards.count; ++i) {
    if (is_missing(i)) continue;
    if (!parts[i].has_event() && !was_read[i]) read(i);
    all.waits = parts[i].has_event() || !parts[i].page.at_end;
  }
  cursor->next.advance(all.next, all.missing);
  if (!all.at_end) all.trail = cursor;
  return all;
}

}  // namespace crema::cluster
