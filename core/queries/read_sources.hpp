// Where the rows of a collection come from. A read must be up to date about these sources. All functions are pure.
#pragma once

#include <cstdint>
#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"

namespace crema {

/// The contexts whose steps change the collection: the context itself, the source of a virtual view, or the contexts that record the
/// events of a view.
std::vector<std::uint16_t> source_contexts(const system_declaration& system, collection_ref of);
/// The shards of source_contexts().
shard_mask source_shards(const system_declaration& system, collection_ref of, shard_id total);
/// The collection's declaration if it is a view that stores rows, and otherwise null.
const view_declaration* stored_view(const system_declaration& system, collection_ref of) noexcept;

shard_mask mask_of(shard_range shards) noexcept;
/// The members of the set, in ascending order.
std::vector<shard_id> shards_in(shard_mask shards);

}  // namespace crema
