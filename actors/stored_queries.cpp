#include "actors/stored_queries.hpp"

#include <cstdint>
#include <optional>
#include <vector>

#include "core/queries/virtual_view.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"
#include "storage/queries/queries.hpp"

namespace crema::actors {

std::optional<stored_row> stored_queries::get(collection_ref from, std::uint64_t id) const {
  if (const auto view = virtual_view::of(system_, from)) return view->select(get(view->source(), id));
  const auto& resource = resource_of(system_, from);
  return query([&](const auto& now) {
    auto row = read_row(now, resource.id, id);
    if (!row) throw query_rejected(std::move(row.why()));
    return *row ? std::optional(storage::decode_row(*resource.row, id, **row)) : std::nullopt;
  });
}

result<page> stored_queries::list(collection_ref from, const page_request& request) const {
  if (!request.key.empty())
    return query([&](const auto& now) {
      page found;
      const auto key = storage::unique_key(resource_of(system_, from).id.id, request.key);
      if (const auto id = storage::read_number(now, storage::table::index, key)) found.end = {{*id}};
      return found;
    });
  if (const auto view = virtual_view::of(system_, from)) return view->select(list(view->source(), view->in_source(request)));
  return query([&](const auto& now) -> result<page> {
    if (auto why = derived_.rejection_for(now, resource_of(system_, from).id)) return std::move(*why);
    const auto unfinished = [&](const auto& index) { return derived_.rejection_for(now, resource_of(system_, from).id, &index); };
    return storage::list_rows(now, resource_of(system_, from), request, sort_rows_max_, {&system_.formats, std::cref(unfinished)});
  });
}

result<page> stored_queries::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                                  const page_request& request) const {
  if (const auto view = virtual_view::of(system_, from))
    return view->select(find(view->source(), view->in_source(finder), arguments, view->in_source(request)));
  return query([&](const auto& now) -> result<page> {
    const auto unfinished = [&](const auto& index) { return derived_.rejection_for(now, resource_of(system_, from).id, &index); };
    if (auto why = unfinished(finder)) return std::move(*why);
    return storage::find_rows(now, resource_of(system_, from), finder, arguments, request, sort_rows_max_,
                              {&system_.formats, std::cref(unfinished)});
  });
}

// If the snapshot expires during the read, an empty page is returned, and the next page starts at the same offset. The progress of the
// failed read is discarded, because it may point past events that were not returned.
event_page stored_queries::events(const event_query& wanted) const try {
  return query([&](const auto& now) { return storage::read_events(now, types_, wanted); });
} catch (const query_rejected&) { return {{}, wanted.from, false, false, nullptr}; }

// The offset is read from the store, like the events. So it is greater than the offset of every event that a reader has seen.
std::uint64_t stored_queries::next_offset() const {
  return query([](const auto& now) { return storage::next_sequence(now); });
}

}  // namespace crema::actors
