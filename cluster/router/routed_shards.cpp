#include "cluster/router/routed_shards.hpp"

#include <algorithm>

#include "core/queries/read_sources.hpp"

namespace crema::cluster {

bool is_unavailable(const shard_facade& shard) { return shard.others() != nullptr && shard.others()->is_unavailable(); }

rejection has_no_leader() {
  return rejection::overloaded(
      "No leader is known, because this node has not reached a majority of the shard's replicas. Try again later.");
}
rejection has_too_few_nodes() { return rejection::overloaded("Too few of the nodes that store the data can be reached. Try again later."); }

rejection routed_shards::with_missing_shards(shard_mask missing, rejection why) const {
  why.detail = describe_unavailable(system(), missing, count()) + " " + why.detail;
  return why;
}

rejection routed_shards::unavailable(shard_id shard) const { return with_missing_shards(shard_mask().set(shard), has_too_few_nodes()); }

bool routed_shards::is_old(std::uint64_t id) const {
  const auto& all = system().contexts;
  return given.shard_map != nullptr &&
         std::any_of(all.begin(), all.end(), [&](const auto& c) { return given.shard_map->is_old(c.index, id); });
}

shard_range routed_shards::shards_for(const query_scope& reads) const {
  if (!reads.collection) return {0, count()};
  const auto from = *reads.collection;
  const auto all = shards_of(system(), from, count());
  const bool is_anywhere = !reads.id || (from.view && system().views[from.index].chooses_ids()) || is_old(*reads.id);
  return is_anywhere ? all : shard_range{all.of(*reads.id), 1};
}

// Whether requests must be rejected because `shard_map`, which tells the shard of an aggregate's id, is not loaded yet. Until the map is
// loaded, each lookup has to read the shards. For a remote shard, that read would block the caller's thread.
bool routed_shards::is_starting() const noexcept {
  if (given.shard_map == nullptr || given.shard_map->has_loaded()) return false;
  return given.loads_shard_map || std::any_of(given.shards.begin(), given.shards.end(), [](const auto* s) { return s->queries_wait({}); });
}

shard_mask routed_shards::leaderless_shards_in(shard_range of) const {
  shard_mask found;
  for (auto shard = of.first; shard < of.end(); ++shard)
    if (const auto* const others = given.shards[shard]->others()) found[shard] = others->is_down() || !others->has_leader();
  return found;
}

bool routed_shards::queries_wait(const query_scope& reads) const noexcept try {
  if (is_starting()) return true;
  const auto all = shards_for(reads);
  return std::any_of(given.shards.begin() + all.first, given.shards.begin() + all.end(), [](const auto* s) { return s->queries_wait({}); });
} catch (const std::exception&) { return true; }  // the query itself will report the error

}  // namespace crema::cluster
