// What a step of an aggregate changes in derived data: its state row, the finders' entries, the key's entry, the collection's count.
// The one place that knows: live steps (actors/entity) and a replayed journal (storage/maintenance/restore) come to the same bytes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "behaviors/core/declaration.hpp"
#include "storage/journal/journal_writer.hpp"

namespace crema::storage {

/// An aggregate as a step found it.
struct aggregate_before {
  const context_declaration& context;
  std::uint64_t id = 0;
  std::string_view key;  ///< empty: found by number
  const value& state;
  std::uint64_t version = 0;  ///< 0: it has recorded nothing yet
  bool archived = false;

  bool in_collection() const noexcept { return version > 0 && !archived; }
};

/// Adds what a step to state `after` with `version` changes. The aggregate's own row comes first; its sequence is set by stamp_row.
void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version);

/// Adds the unchanged row of an aggregate whose record has no events but keeps an answer (an idempotency key).
void derive_same_row(commit_item& item, const aggregate_before& before);

/// Applies the events to the state, in place. Throws std::logic_error where the context cannot fold one.
void fold(const context_declaration& context, void* state, const std::vector<value>& events);

/// An empty `row` is erased.
void put_row(commit_item& item, collection_ref where, std::uint64_t id, std::uint64_t version, const value& row);
/// Whether both rows are there, and have the same values in the fields of this finder.
bool is_found_alike(const resource_declaration& resource, std::size_t finder, const value& a, const value& b);
/// The index entries that go and come with a row's change. Either row may be empty.
void derive_index(commit_item& item, collection_ref where, const resource_declaration& resource, std::uint64_t id, const value& before,
                  const value& after);

}  // namespace crema::storage
