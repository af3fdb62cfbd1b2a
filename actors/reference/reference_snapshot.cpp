#include "actors/reference/reference_snapshot.hpp"

#include <utility>

#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "storage/states/state_rebuild.hpp"

namespace crema::actors {

reference_rows reference_snapshot::collection::rows() const noexcept {
  const auto row_at = [](const void* all, std::size_t position) -> const reference_row& { return rows_by_id::value_at(all, position).row; };
  return {by_id_.contents(), row_at, by_id_.size()};
}

const reference_snapshot::collection::listed_row* reference_snapshot::collection::with_key(std::string_view key) const {
  const auto* const id = ids_by_key_.find(key);
  return id != nullptr ? with_id(*id) : nullptr;
}

void reference_snapshot::collection::require_readable() const {
  if (unreadable_ > 0) throw decode_error(decode_failure_);
}

// A row that cannot be decoded makes the lookups of its context fail. The update itself does not fail, because a later update may replace
// the row.
void reference_snapshot::collection::put(const map_edit& edit, const context_declaration& context, shard_id owner,
                                         const storage::reference_delta::entry& e) {
  listed_row next{{e.id, {}}, e.key, owner};
  try {
    next.is_outdated = storage::is_outdated(context, e.row);
    next.row.state = storage::decode_row(*context.state, e.id, e.row).row;
  } catch (const std::exception& failure) {
    decode_failure_ = "the reference data " + context.name + "/" + std::to_string(e.id) + " cannot be read: " + failure.what();
    ++unreadable_;
  }
  if (next.is_outdated) ++outdated_;
  if (const auto* const old = by_id_.find(e.id)) forget(edit, *old, e.key);
  if (const auto* const id = ids_by_key_.find(e.key); !e.key.empty() && (id == nullptr || *id != e.id)) ids_by_key_.put(edit, e.key, e.id);
  by_id_.put(edit, e.id, std::move(next));
}

void reference_snapshot::collection::erase(const map_edit& edit, std::uint64_t id) {
  const auto* const old = by_id_.find(id);
  if (old == nullptr) return;
  forget(edit, *old, {});
  by_id_.erase(edit, id);
}

void reference_snapshot::collection::erase_all_of(const map_edit& edit, shard_id owner) {
  for (auto position = by_id_.size(); position-- > 0;)
    if (const auto& listed = rows_by_id::value_at(by_id_.contents(), position); listed.owner == owner) erase(edit, listed.row.id);
}

// Removes a replaced or erased row from the counts and from the key index. The row's old key is removed from the index only if the key
// still refers to this row. It may not: an erasure can change an aggregate's key, and an earlier entry of the same delta may then have
// given the old key to another aggregate.
void reference_snapshot::collection::forget(const map_edit& edit, const listed_row& old, std::string_view next_key) {
  if (old.is_outdated) --outdated_;
  if (!old.row.state) --unreadable_;
  if (old.key == next_key) return;
  if (const auto* const id = ids_by_key_.find(old.key); id != nullptr && *id == old.row.id) ids_by_key_.erase(edit, old.key);
}

reference_snapshot::reference_snapshot(const system_declaration& system, shard_id shards)
    : system_(&system), collections_(system.contexts.size()), hashes_(shards) {}

void reference_snapshot::apply(shard_id owner, const storage::reference_delta& delta) {
  const map_edit edit;
  if (delta.is_whole() && hashes_[owner] != 0)
    for (auto& c : collections_) c.erase_all_of(edit, owner);
  for (const auto& e : delta.entries) {
    const auto* const context = storage::reference_context(*system_, e.context);
    if (context == nullptr) continue;
    auto& to = collections_[context->index];
    e.row.empty() ? to.erase(edit, e.id) : to.put(edit, *context, owner, e);
  }
  hashes_[owner] = delta.version.hash;
}

}  // namespace crema::actors
