#include "storage/queries/search_reader.hpp"

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>

#include "core/values/nested.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/layout.hpp"
#include "storage/queries/access_path.hpp"

namespace crema::storage {

namespace {

class search_reader {
 public:
  search_reader(const snapshot& s, const context_declaration& context, const search_request& request,
                std::span<const std::uint64_t> skipped)
      : s_(s), context_(context), resource_(*context.resource), request_(request), skipped_(skipped) {}

  result<std::vector<reference_row>> read(const derived_catalog& catalog) && {
    if (auto why = catalog.rejection_for(s_, resource_.id)) return std::move(*why);
    if (request_.id || request_.key) {
      const auto id = request_.key ? read_number(s_, table::index, unique_key(context_.id, *request_.key)) : request_.id;
      if (id && !is_skipped(*id) && s_.get(table::state, row_key(resource_.id, *id))) found_.push_back({*id, {}});
      return std::move(found_);
    }
    std::optional<rejection> unfinished;
    for (const auto& candidate : plans()) {
      if (candidate.path.finder != nullptr && (unfinished = catalog.rejection_for(s_, resource_.id, candidate.path.finder))) continue;
      if (!scan(candidate.path)) return search_is_too_large(context_);
      sort_and_limit(request_, found_);
      return std::move(found_);
    }
    if (unfinished) return std::move(*unfinished);
    throw std::logic_error(
        "no finder or index of '" + context_.name + "' serves a rule's search by '" +
        name_at(*resource_.row, request_.conditions.empty() ? field_path{*request_.order} : request_.conditions[0].path) +
        "'; declare .index(…) with the fields that it compares for equality, followed by the field of its range or order");
  }

 private:
  struct plan {
    std::vector<row_filter> filters;  // `path` points into these
    access_path path;
  };

  bool is_skipped(std::uint64_t id) const { return id == request_.except_id || std::ranges::binary_search(skipped_, id); }
  // The order that is left to establish. A field that an equality fixes orders nothing.
  std::optional<std::size_t> open_order() const {
    const auto fixes_it = [&](const auto& c) { return c.path.front() == request_.order && c.is == comparison::equal; };
    return std::ranges::any_of(request_.conditions, fixes_it) ? std::nullopt : request_.order;
  }
  bool is_ordered(const access_path& path) const {
    const auto order = open_order();
    return request_.wants == search_for::any || (order ? field_ref{*order} == path.ordered_by : path.open_fields == 0);
  }

  // The conditions that the index may serve. An index with a nested field or with folded texts needs an equality for each of its fields.
  std::vector<row_filter> filters_for(const finder_declaration& finder) const {
    std::vector<row_filter> filters;
    const bool needs_all = finder.ignores_case || finder.has_nested_path(*resource_.row);
    for (std::size_t i = 0; i < finder.fields.size(); ++i) {
      const bool is_folded = finder.ignores_case && finder.parameter(*resource_.row, i).kind == field_kind::text;
      for (const auto& c : request_.conditions) {
        if (c.path.front() != finder.fields[i] || c.ignores_case != is_folded) continue;
        if (needs_all && (filters.size() > i || c.is != comparison::equal)) continue;
        // A declared index cannot tell a null member from a null record, and has its own order of currencies (in_sort_order).
        const bool is_currency = finder.parameter(*resource_.row, i).format == &text_format::currency;
        if (!needs_all && c.path.size() > 1 && (view_of(c.with) == scalar() || (is_currency && c.is != comparison::equal))) continue;
        if (auto at = field_of(finder, i); std::ranges::equal(std::span(c.path).subspan(1), at.inner))
          filters.push_back({at.field, c.is, owned_scalar(view_of(c.with)), std::move(at.inner)});
      }
      if (needs_all && filters.size() <= i) return {};
    }
    return filters;
  }

  // The usable access paths, best first. With a limit, a path in the requested order is better than one that fixes the same fields.
  std::vector<plan> plans() const {
    std::vector<plan> all;
    if (request_.conditions.empty() && !request_.order) all.push_back({{}, access_path::of_rows(resource_)});
    for (const auto& finder : resource_.finders) {
      auto filters = filters_for(finder);
      if (filters.empty() && (finder.ignores_case || finder.has_nested_path(*resource_.row))) continue;
      auto path = access_path::of_index(resource_, finder, filters);
      const auto is_filtered = [&](const row_filter& f) { return path->ordered_by && f.is_on(*path->ordered_by); };
      if (path && (!path->range.leading.empty() || std::ranges::any_of(filters, is_filtered) || (request_.order && is_ordered(*path))))
        all.push_back({std::move(filters), std::move(*path)});
    }
    std::ranges::stable_sort(all, std::greater(), [&](const plan& p) {
      return std::tuple(p.path.range.leading.size(), request_.limit <= search_rows_max && is_ordered(p.path), p.path.conditions_met);
    });
    return all;
  }

  // Returns false if the search would read too much.
  bool scan(const access_path& path) {
    const auto& range = path.range;
    if (range.first >= range.end) return true;
    const bool backwards = request_.is_descending, stops_at_limit = is_ordered(path);
    const bool needs_rows = request_.wants == search_for::rows || path.conditions_met < request_.conditions.size();
    std::string ties;  // set at the limit: the prefix of the further keys that may still precede the last row
    std::size_t visited = 0, bytes = 0;
    const auto at = path.finder != nullptr ? open_index(s_, resource_, *path.finder, range.leading) : s_.open(table::state);
    if (!backwards) at->stop_at(range.end);
    for (bool there = backwards ? at->seek_before(range.end) : at->seek(range.first);
         there && (backwards ? at->key() >= range.first : at->key() < range.end) && at->key().starts_with(ties);
         there = backwards ? at->prev() : at->next()) {
      const auto id = tail_number(at->key());
      if (is_skipped(id)) continue;
      if (++visited > search_rows_max) return false;
      reference_row row{id, {}};
      if (needs_rows) {
        const auto stored = path.finder != nullptr ? s_.get(table::state, row_key(resource_.id, id)).value() : at->value();
        row.state = decode_row(*resource_.row, id, stored).row;
        if (!meets_conditions(request_, row.state)) continue;
        if (request_.wants != search_for::rows) row.state = {};
        if (row.state && (bytes += stored.size()) > search_bytes_max) return false;
      }
      found_.push_back(std::move(row));
      if (!stops_at_limit || found_.size() != request_.limit) continue;
      if (!open_order()) break;
      const auto last = resource_.row->fields[*request_.order].get(found_.back().state.data());
      if (path.open_fields == 1 && !is_cut_in_index(last)) break;
      ties = path.prefix({last});
    }
    return true;
  }

  const snapshot& s_;
  const context_declaration& context_;
  const resource_declaration& resource_;
  const search_request& request_;
  const std::span<const std::uint64_t> skipped_;
  std::vector<reference_row> found_;
};

}  // namespace

result<std::vector<reference_row>> search_rows(const snapshot& s, const derived_catalog& catalog, const context_declaration& context,
                                               const search_request& request, std::span<const std::uint64_t> skipped) {
  return search_reader(s, context, request, skipped).read(catalog);
}

rejection search_is_too_large(const context_declaration& context) {
  return rejection::conflict("A search of " + context.resource->collection + " is too large for one transaction: it may return " +
                             std::to_string(returned_rows_max) + " rows or " + std::to_string(search_bytes_max >> 20U) + " MiB, and read " +
                             std::to_string(search_rows_max) +
                             " rows. Nothing was changed. The rule must narrow its search, use an index that serves all its conditions, or "
                             "reach that many aggregates with tell_all.");
}

}  // namespace crema::storage
