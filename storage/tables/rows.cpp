#include "storage/tables/rows.hpp"

#include <algorithm>
#include <stdexcept>

#include "storage/tables/layout.hpp"

namespace crema::storage {

void put_row(commit_item& item, collection_ref where, std::uint64_t id, std::uint64_t version, const value& row) {
  append_head(item.changes, table_of(where), !row);
  item.changes.bytes(row_key(where, id));
  if (row) item.changes.delimited([&] { encode_row({0, version}, row, item.changes); });
}

bool is_found_alike(const resource_declaration& resource, std::size_t finder, const value& a, const value& b) {
  const auto stays = [&](std::size_t at) { return resource.row->fields[at].get(a.data()) == resource.row->fields[at].get(b.data()); };
  const auto& fields = resource.finders[finder].fields;
  return a && b && std::all_of(fields.begin(), fields.end(), stays);
}

void derive_index(commit_item& item, collection_ref where, const resource_declaration& resource, std::uint64_t id, const value& before,
                  const value& after) {
  for (std::size_t finder = 0; finder < resource.finders.size(); ++finder) {
    if (resource.finders[finder].sum_of || is_found_alike(resource, finder, before, after)) continue;
    for (const bool erases : {true, false}) {
      const auto& row = erases ? before : after;
      if (!has_index_key(resource, finder, row)) continue;
      append_head(item.changes, table::index, erases);
      item.changes.delimited([&] { put_index_key(item.changes, where, resource, finder, id, row); });
      if (!erases) item.changes.bytes({});
    }
  }
}

void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version) {
  const auto& context = before.context;
  const collection_ref here{false, context.index};
  const auto archive = archive_of(context.index);
  const bool was_there = before.in_collection();
  const bool is_archived = context.archived && context.archived(after.data());

  const value none;
  put_row(item, is_archived ? archive : here, before.id, version, after);
  if (is_archived && was_there) put_row(item, here, before.id, 0, none);
  if (!is_archived && before.archived) put_row(item, archive, before.id, 0, none);
  if (was_there == is_archived) item.row_delta.emplace_back(here, is_archived ? -1 : 1);

  if (before.version == 0 && !before.key.empty())
    append_change(item.changes, {table::index, unique_key(context.index, before.key), number_key(before.id)});
  derive_index(item, here, *context.resource, before.id, was_there ? before.state : none, is_archived ? none : after);
}

void derive_same_row(commit_item& item, const aggregate_before& before) {
  const auto where = before.archived ? archive_of(before.context.index) : collection_ref{false, before.context.index};
  put_row(item, where, before.id, before.version, before.state);
}

void fold(const context_declaration& context, void* state, const std::vector<value>& events) {
  for (const auto& event : events) {
    const auto* evolver = context.evolver_of(event.type());
    if (evolver == nullptr) throw std::logic_error("'" + context.name + "' cannot fold " + std::string(event.type().name));
    evolver->evolve(state, event.data());
  }
}

}  // namespace crema::storage
