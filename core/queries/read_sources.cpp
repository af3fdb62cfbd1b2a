#include "core/queries/read_sources.hpp"

#include <algorithm>

namespace crema {

const view_declaration* stored_view(const system_declaration& system, collection_ref of) noexcept {
  return of.view && !system.views[of.index].source ? &system.views[of.index] : nullptr;
}

std::vector<std::uint16_t> source_contexts(const system_declaration& system, collection_ref of) {
  if (!of.view) return {of.index};
  const auto& view = system.views[of.index];
  if (view.source) return {*view.source};
  std::vector<std::uint16_t> recorders;
  for (const auto& context : system.contexts) {
    const auto is_recorded = [&](const projection_declaration& p) { return context.evolver_of(*p.event) != nullptr; };
    if (context.resource && std::ranges::any_of(view.projections, is_recorded)) recorders.push_back(context.index);
  }
  return recorders;
}

shard_mask source_shards(const system_declaration& system, collection_ref of, shard_id total) {
  shard_mask all;
  for (const auto context : source_contexts(system, of)) all |= mask_of(system.contexts[context].microservice.shards(total));
  return all;
}

shard_mask mask_of(shard_range shards) noexcept { return shard_mask().set() >> (shard_mask().size() - shards.count) << shards.first; }

std::vector<shard_id> shards_in(shard_mask shards) {
  std::vector<shard_id> members;
  for (shard_id shard = 0; shard < shards.size(); ++shard)
    if (shards[shard]) members.push_back(shard);
  return members;
}

}  // namespace crema
