#include "storage/tables/view_progress.hpp"

#include <algorithm>

#include "storage/journal/journal_follower.hpp"
#include "storage/tables/global_view.hpp"

namespace crema::storage {

view_progress view_progress::read(const snapshot& now, const view_declaration& view, shard_position in, const type_catalog& types) {
  if (!spans_shards(view, in)) {
    const auto checkpoint = now.get(table::meta, checkpoint_key(view.resource.id.id));
    return {{checkpoint ? wire::reader(*checkpoint).varint() : 0}};
  }
  causal_merge sources(in.shards);
  read_sources(now, view, types, sources);
  view_progress found{{}, sources.deferred_records()};
  for (shard_id shard = 0; shard < in.shards; ++shard) found.positions.push_back(sources.position(shard));
  return found;
}

std::optional<view_freshness> view_progress::freshness_for(const view_goal& goal) const {
  const bool has_read_all = journal_follower::has_reached(positions, goal.ends);
  const auto is_wanted = [&](const record_ptr& r) { return !r->events.empty() && r->sequence < goal.ends.at(r->shard); };
  if (has_read_all && std::ranges::none_of(deferred, is_wanted)) return view_freshness::current;
  // The causes of deferred records may be in a shard that is down. With too many such records, the view also stops reading other shards.
  const bool is_blocked = has_read_all || deferred.size() >= causal_merge::deferred_max;
  return goal.accepts_lacking_causes && is_blocked ? std::optional(view_freshness::lacks_causes) : std::nullopt;
}

rejection view_is_behind(const view_declaration& view, std::string_view reason) {
  return rejection::overloaded("/" + view.resource.collection + " may lack acknowledged changes, because " + std::string(reason) +
                               ". Try again later, or accept older data with the header 'Prefer: partial'.");
}

}  // namespace crema::storage
