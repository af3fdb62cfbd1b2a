#include "storage/tables/rows.hpp"

#include <algorithm>
#include <stdexcept>

#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

// Most steps change nothing that a row is found by.
bool is_found_alike(const resource_declaration& r, const value& a, const value& b) {
  const auto stays = [&](std::size_t at) { return r.row->fields[at].get(a.data()) == r.row->fields[at].get(b.data()); };
  return std::all_of(r.finders.begin(), r.finders.end(),
                     [&](const auto& f) { return std::all_of(f.fields.begin(), f.fields.end(), stays); });
}

}  // namespace

void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version) {
  const auto& context = before.context;
  const collection_ref here{false, context.index};
  const auto archive = archive_of(context.index);
  const bool was_there = before.in_collection();
  const bool is_archived = context.archived && context.archived(after.data());

  item.rows.push_back({is_archived ? archive : here, before.id, encode_row({0, version}, after)});
  if (is_archived && was_there) item.rows.push_back({here, before.id, {}});
  if (!is_archived && before.archived) item.rows.push_back({archive, before.id, {}});
  if (was_there == is_archived) item.row_delta.emplace_back(here, is_archived ? -1 : 1);

  if (before.version == 0 && !before.key.empty()) item.unique_put.emplace_back(unique_key(context.index, before.key), before.id);
  if (was_there && !is_archived && is_found_alike(*context.resource, before.state, after)) return;
  auto old_keys = was_there ? index_keys(here, *context.resource, before.id, before.state) : std::vector<std::string>{};
  if (!is_archived)
    for (auto& k : index_keys(here, *context.resource, before.id, after))
      if (std::erase(old_keys, k) == 0) item.index_put.push_back(std::move(k));
  std::move(old_keys.begin(), old_keys.end(), std::back_inserter(item.index_erase));
}

void derive_same_row(commit_item& item, const aggregate_before& before) {
  const auto where = before.archived ? archive_of(before.context.index) : collection_ref{false, before.context.index};
  item.rows.push_back({where, before.id, encode_row({0, before.version}, before.state)});
}

void fold(const context_declaration& context, void* state, const std::vector<value>& events) {
  for (const auto& event : events) {
    const auto* evolver = context.evolver_of(event.type());
    if (evolver == nullptr) throw std::logic_error("'" + context.name + "' cannot fold " + std::string(event.type().name));
    evolver->evolve(state, event.data());
  }
}

}  // namespace crema::storage
