#include "cluster/router/routed_rows.hpp"

#include "cluster/router/added_page.hpp"
#include "cluster/router/merged_groups.hpp"
#include "cluster/router/merged_page.hpp"
#include "core/queries/read_sources.hpp"
#include "core/queries/row_matcher.hpp"
#include "core/queries/row_order.hpp"
#include "core/reads/row_lookup.hpp"
#include "storage/tables/reference_part.hpp"

namespace crema::cluster {

namespace {

// Whether the finder (a declared query) would return this row for the arguments. It is used for rows of another shard that are read from a
// local copy, which has no index.
bool is_found(const value& row, const finder_declaration& finder, const std::vector<scalar>& arguments, const text_formats& formats) {
  return std::ranges::any_of(finder.arguments_of(row), [&](const std::vector<scalar>& own) {
    for (std::size_t i = 0; i < own.size(); ++i) {
      if (finder.up_to && i + 1 == own.size()) return own[i] != scalar() && ordered_key(own[i]) <= ordered_key(arguments[i]);
      if (!formats.same(finder.parameter(row.type(), i), own[i], arguments[i])) return false;
    }
    return true;
  });
}

}  // namespace

const query_port& routed_rows::rows_of(shard_id shard) const {
  if (shard < pins_.size() && pins_[shard]) return *pins_[shard];
  return *all_.given.shards[shard];
}

std::optional<stored_row> routed_rows::get(collection_ref from, std::uint64_t id) const {
  const auto read = [&](shard_id shard) {
    if (all_.is_down(shard)) throw query_rejected(all_.unavailable(shard));
    return rows_of(shard).get(from, id);
  };
  const auto all = all_.shards_for({from, id});
  std::optional<stored_row> row;
  if (all_.adds_up(from)) {
    for (auto shard = all.first; shard < all.end(); ++shard) add_part(system().views[from.index], row, read(shard));
    return row;
  }
  const auto likely = all.of(id);
  row = read(likely);
  for (auto shard = all.first; !row && shard < all.end(); ++shard)
    if (shard != likely) row = read(shard);
  return row;
}

// Returns the rows of the unavailable shard `owner`, from the newest copy that an available shard has (ADR 105). Only reference data
// (shared lookup data) are copied to other shards, so the result is empty for other collections.
std::vector<stored_row> routed_rows::copied_rows(collection_ref from, std::size_t owner, shard_mask missing) const {
  if (from.view || !system().contexts[from.index].is_reference_data) return {};
  const auto of = static_cast<shard_id>(owner);
  const storage::store* newest = nullptr;
  std::uint64_t highest = 0;
  for (shard_id shard = 0; shard < all_.count(); ++shard) {
    if (missing[shard]) continue;
    const auto& state = all_.given.shard_map->state_of(shard);
    const auto number = storage::reference_part::read_version_number(*state.read(), of);
    if (newest == nullptr || number > highest) newest = &state;
    highest = std::max(highest, number);
  }
  if (newest == nullptr) throw query_rejected(all_.with_missing_shards(missing, has_no_leader()));
  return storage::reference_part::read_rows(*newest->read(), of, system().contexts[from.index]);
}

result<page> routed_rows::merged(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                                 const page_request& request) const {
  const auto& row = *resource_of(system(), from).row;
  const auto in_canonical_form = [&](page_request wanted) {
    for (auto& filter : wanted.filters) filter = canonical_filter(std::move(filter), row, system().formats);
    return wanted;
  };
  const auto copied_page = [&](std::size_t shard, const page_request& asked) -> result<page> {
    const auto wanted = in_canonical_form(asked);
    if (!wanted.after.empty() && !order_in_shard(wanted).fits(wanted.after.front(), row)) return cursor_mismatch();
    auto copy = copied_rows(from, shard, request.without_shards);
    const row_matcher matcher(row, wanted.filters);
    std::erase_if(copy, [&](const stored_row& r) {
      return (finder != nullptr && !is_found(r.row, *finder, arguments, system().formats)) || !matcher.matches(r);
    });
    return select_page(std::move(copy), wanted);
  };
  const auto all = all_.shards_for({from});
  const auto part_of = [&](std::size_t position, const page_request& wanted) -> pending_page {
    const auto shard = all.first + position;
    if (request.without_shards[shard]) return [&copied_page, shard, wanted] { return copied_page(shard, wanted); };
    const auto& facade = *all_.given.shards[shard];
    const auto& rows = rows_of(static_cast<shard_id>(shard));
    if (!rows.queries_wait({})) return rows.request_page(from, finder, arguments, wanted);
    return [this, &facade, shard, asked = is_unavailable(facade) ? pending_page() : rows.request_page(from, finder, arguments, wanted)] {
      auto part = asked ? asked() : result<page>(has_no_leader());
      if (part || part.why().kind != rejection_kind::overloaded) return part;
      if (auto* const others = facade.others()) others->mark_unavailable();
      return result<page>(all_.with_missing_shards(shard_mask().set(shard), part.why()));
    };
  };
  const auto missing = request.without_shards & mask_of(all);
  if (missing.any() && (all_.is_global(from) || all_.adds_up(from))) return all_.with_missing_shards(missing, has_no_leader());
  if (all.count == 1 && missing.none()) return part_of(0, request)();  // a shortcut: one shard needs no merge
  if (!all_.adds_up(from))
    return request.totals ? merged_groups(request, all.count, part_of) : merged_page(request, all.count, all_.given.rows_max, part_of);
  const auto wanted = in_canonical_form(request);
  added_source source{part_of, [matcher = row_matcher(row, wanted.filters)](const stored_row& r) { return matcher.matches(r); }};
  if (finder != nullptr)
    source.get = [&](std::size_t position, std::uint64_t id) { return rows_of(all.first + static_cast<shard_id>(position)).get(from, id); };
  const auto read_rows = [&](const page_request& r) {
    return added_page(system().views[from.index], r, all.count, all_.given.rows_max, source);
  };
  return wanted.totals ? grouped_rows(row, wanted, read_rows) : read_rows(wanted);
}

result<page> routed_rows::list(collection_ref from, const page_request& request) const {
  if (request.key.empty()) return merged(from, nullptr, {}, request);
  const auto all = all_.shards_for(scope_of_key(system(), from, request.key));
  for (auto shard = all.first; shard < all.end(); ++shard) {
    if (all_.is_down(shard)) return all_.unavailable(shard);
    if (auto found = rows_of(shard).list(from, request); !found || !found->end.empty()) return found;
  }
  return page();
}

result<page> routed_rows::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                               const page_request& request) const {
  auto ordered = request;
  if (ordered.sort.empty() && finder.up_to) ordered.sort = {{finder.fields.back(), false}};
  return merged(from, &finder, arguments, ordered);
}

}  // namespace crema::cluster
