#include "cluster/router/routed_events.hpp"

#include <algorithm>
#include <functional>

#include "cluster/facade/watermark_advancer.hpp"
#include "cluster/router/merged_events.hpp"

namespace crema::cluster {

shard_range routed_events::source_shards_of(const event_query& query) const {
  if (!query.context) return {0, all_.count()};
  return query.id ? shard_range{all_.shard_of_aggregate(*query.context, *query.id), 1}
                  : all_.system().contexts[*query.context].microservice.shards(all_.count());
}

std::uint64_t routed_events::watermark(shard_id of) const {
  return all_.given.advancer != nullptr ? all_.given.advancer->watermark(of) : all_.given.shards[of]->next_offset();
}

// Reads one shard's events. The query and the result use system-wide offsets, which are converted to and from the shard's sequences.
event_page routed_events::events_of(shard_id shard, event_query query) const {
  query.from = query.from <= shard ? 0 : (query.from - shard + all_.count() - 1) / all_.count();
  const auto complete_before = watermark(shard);
  auto part = all_.given.shards[shard]->events(query);
  // `next` is where the following read begins. If this read has reached the end of the shard's events, `next` is adjusted to the shard's
  // watermark, below which the shard will append no more records:
  // - If the read has advanced, `next` is raised to the watermark, but never lowered.
  // - If the read has not advanced, `next` is set to the watermark even if that is lower. The caller's offset may be ahead of this shard.
  //
  // A read that continues from a saved cursor (`trail`) keeps its `next`. Such a cursor ends at the record that was newest when the first
  // page was read, so later records may exist.
  if (part.at_end && !query.trail) part.next = part.next > query.from ? std::max(part.next, complete_before) : complete_before;
  for (auto& e : part.events) e.offset = e.offset * all_.count() + shard;
  part.next = part.next * all_.count() + shard;
  return part;
}

event_page routed_events::events(const event_query& query) const {
  const auto sources = source_shards_of(query);
  const auto missing = query.may_be_partial ? all_.leaderless_shards_in(sources) : shard_mask();
  if (missing.count() == sources.count) return {.at_end = true, .missing = missing};
  if (query.context && query.id) {
    auto own = query;
    own.begin_at({query.position().from_in(sources.first)});
    auto part = events_of(sources.first, own);
    // Never move the position backwards. On a node without a replica, the caller may already have read events beyond the last sequence that
    // the leader has reported.
    part.next = std::max(part.next, own.from);
    return part;
  }
  const auto is_remote = [this](shard_id shard) { return all_.given.shards[shard]->queries_wait({}); };
  auto all = merged_events(query, sources, {std::bind_front(&routed_events::events_of, this), is_remote, missing});
  if (all.waits && all_.given.advancer != nullptr) all_.given.advancer->raise_watermarks(sources);
  return all;
}

std::uint64_t routed_events::furthest_end(shard_range of) const {
  std::uint64_t end = 0;
  for (auto shard = of.first; shard < of.end(); ++shard)
    end = std::max(end, all_.given.shards[shard]->next_offset() * all_.count() + shard);
  return end;
}

// Returns the position at which a new subscriber starts. Normally, that is the lowest watermark of the shards that record the selected
// events. Other shards are ignored: a shard of another microservice may have been down for a long time, and would move the start far back.
//
// A stream that may skip unavailable shards (`may_be_partial`) starts at each shard's own watermark, so that a shard that is down does not
// move the start back in the other shards.
event_position routed_events::stream_end(const event_query& of) const {
  const auto sources = source_shards_of(of);
  event_position end{furthest_end(sources)};
  for (auto shard = sources.first; shard < sources.end(); ++shard) {
    const auto own = watermark(shard) * all_.count() + shard;
    if (own >= end.from) continue;
    if (!of.may_be_partial)
      end.from = own;
    else
      end.lagging[shard] = own;
  }
  return end;
}

}  // namespace crema::cluster
