// Plans and reads one page of one shard: list_rows and find_rows of queries.hpp. The reasons are in ADR 109.
//
// There are two plans. A "walk" reads an access path that is already in the wanted order, and skips the rows that do not match. A "sort"
// reads all rows of a narrow access path, and sorts them. There are no statistics for choosing a plan, so both are tried with a budget of
// rows, which grows up to `sort_rows_max`. If both exceed that budget, the walk returns a short page if the request allows one. Otherwise
// the narrowest path is read to its end and sorted.
//
// A request for totals needs no order. It scans the cheapest path in pieces, and returns the groups of one piece.
#include <algorithm>
#include <functional>
#include <limits>
#include <set>
#include <span>
#include <utility>

#include "core/queries/group_table.hpp"
#include "core/queries/row_order.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/queries/access_path.hpp"
#include "storage/queries/queries.hpp"

namespace crema::storage {

namespace {

constexpr std::uint64_t first_row_budget = 1000, row_budget_factor = 10;
constexpr std::uint64_t index_entries_per_row = 100;  // how many index entries cost as much of the budget as one row
constexpr std::uint64_t held_bytes_per_row = 1024;    // a row that is held in memory costs one more row of the budget for each such size
constexpr std::uint64_t scanned_rows_per_lookup = 2;  // how many rows a scan of the collection reads in the time of one lookup by id

// Within a shard, ids are in order of creation, so a walk by id finds the oldest or newest of any number of rows. But a restore into a
// different number of shards mixes ids that were allocated independently. So a result of up to this many rows is sorted by its actual
// creation times.
constexpr std::uint64_t sorted_by_creation_max = 1000;

// Decodes only the fields that a query compares or groups, into one object that it reuses.
class row_probe {
 public:
  row_probe(const record_type& type, std::span<const row_filter> filters, const std::vector<sort_key>& sort, const grouping& by = {})
      : object_(type.make()), row_{0, 0, value(type, object_)} {
    const auto add = [&](std::size_t at) {
      if (at != id_field && std::ranges::count(fields_, &type.fields[at]) == 0) fields_.push_back(&type.fields[at]);
    };
    for (const auto& filter : filters) add(filter.field);
    for (const auto& key : sort) add(key.field.value_or(id_field));
    for (const auto& key : by.keys) add(key.of.field);
    for (const auto& total : by.totals) add(total.of ? total.of->field : id_field);
    std::ranges::sort(fields_);
  }

  /// Decodes the compared fields of a row. The result is valid until the next call.
  const stored_row& read(std::uint64_t id, std::string_view bytes) {
    row_.id = id;
    row_.created = decode_part_of_row(row_.row.type(), bytes, fields_, object_.get()).created;
    return row_;
  }
  const stored_row& last() const { return row_; }

 private:
  object_ptr object_;
  stored_row row_;
  std::vector<const field_spec*> fields_;
};

class page_reader {
 public:
  page_reader(const snapshot& s, const resource_declaration& resource, const page_request& request, std::uint64_t sort_rows_max,
              const query_context& context)
      : s_(s), resource_(resource), request_(request), context_(context), sort_rows_max_(sort_rows_max), order_(order_in_shard(request)) {}

  void search_by(const finder_declaration& finder, const std::vector<scalar>& arguments) {
    finder_ = &finder;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const auto is = finder.up_to && i + 1 == arguments.size() ? comparison::at_most : comparison::equal;
      add_condition({finder.fields[i], is, owned_scalar(arguments[i]), field_of(finder, i).inner});
    }
    if (finder.has_nested_path(*resource_.row)) checked_by_index_ = conditions_.size();
    if (finder.up_to && request_.sort.empty()) order_ = row_order({{finder.fields.back(), false}});
  }

  result<page> read() {
    for (const auto& filter : request_.filters) add_condition(filter);
    matcher_.emplace(*resource_.row, tested_conditions());
    if (request_.after.size() > 1) return cursor_mismatch();
    if (request_.totals) return read_groups(*request_.totals);
    if (after() != nullptr && !order_.fits(*after(), *resource_.row)) return cursor_mismatch();
    auto found = order_.is_by_creation() ? read_by_creation() : read_in_order();
    if (!found) return is_quick() ? result<page>(page{{}, 0, false}) : offset_too_high(sort_rows_max_);
    found->is_cut = found->has_more && !found->stopped_at && found->rows.size() < request_.limit;
    order_.set_bounds(*found, request_);
    return std::move(*found);
  }

 private:
  const page_position* after() const { return request_.after.empty() ? nullptr : &request_.after.front(); }
  bool is_ahead(const stored_row& r) const { return after() == nullptr || order_(*after(), r); }
  bool is_quick() const { return request_.scan_limit != std::numeric_limits<std::uint64_t>::max(); }
  bool is_exact(const access_path& path) const { return path.conditions_met == conditions_.size(); }

  void add_condition(row_filter filter) {
    if (context_.formats != nullptr) filter = canonical_filter(std::move(filter), *resource_.row, *context_.formats);
    conditions_.push_back(std::move(filter));
  }

  // The filters that are tested on each row. A finder that searches inside a record or a list is always read through its own index, which
  // has checked its arguments.
  std::span<const row_filter> tested_conditions() const { return std::span(conditions_).subspan(checked_by_index_); }
  bool matches(const stored_row& r) const { return conditions_.empty() || matcher_->matches(r); }

  // Returns the position of the first sort key, from `from` on, in which matching rows can differ. A key that an equality filter fixes is
  // skipped.
  std::size_t deciding_key(std::size_t from = 0) const {
    const auto fixes_it = [&](const row_filter& c) {
      return c.is == comparison::equal && c.field == order_.keys()[from].field && c.inner == order_.keys()[from].inner;
    };
    while (std::ranges::any_of(conditions_, fixes_it)) ++from;
    return from;
  }

  bool is_ordered(const access_path& path) const {
    const auto& key = order_.keys()[deciding_key()];
    return key.field ? path.ordered_by && key.is_by(*path.ordered_by) : !key.by_creation && path.open_fields == 0;
  }

  // `path` must be sorted by the first sort key in which matching rows can differ (deciding_key()). Returns whether rows that are equal in
  // that key are also in the wanted order.
  bool orders_ties(const access_path& path) const {
    if (path.open_fields != (path.then_by ? 2 : 1)) return path.open_fields == 0;
    auto last = deciding_key();
    const bool descending = order_.keys()[last].descending;
    if (path.then_by)
      if (const auto& next = order_.keys()[++last]; !next.is_by(*path.then_by) || next.descending != descending) return false;
    return order_.keys()[deciding_key(last + 1)] == sort_key{{}, descending};
  }

  // Collects the usable access paths, best first. Stops at an ideal path, which needs neither filtering nor sorting.
  void gather_paths() {
    const auto add = [&](std::optional<access_path> path) {
      if (!path) return false;
      const bool is_ideal = is_exact(*path) && is_ordered(*path) && orders_ties(*path);
      const auto is_worse = [&](const access_path& other) { return is_ideal || other.conditions_met < path->conditions_met; };
      const auto place = std::ranges::find_if(paths_, is_worse);
      paths_.insert(place, std::move(*path));
      return is_ideal;
    };
    if (finder_ != nullptr && (add(access_path::of_index(resource_, *finder_, conditions_)) || finder_->has_nested_path(*resource_.row)))
      return;
    if (add(access_path::of_rows(resource_, conditions_))) return;
    for (const auto& c : conditions_)
      if (c.is == comparison::one_of && c.field == id_field) add(access_path::of_choices(resource_, nullptr, conditions_, c));
    for (const auto& other : resource_.finders) {
      if (&other == finder_ || other.sum_of || other.ignores_case || other.has_nested_path(*resource_.row)) continue;
      const auto is_finished = [&] { return !context_.unfinished || !context_.unfinished(other); };
      for (const auto& c : conditions_)
        if (c.is == comparison::one_of && std::ranges::count(other.fields, c.field) > 0 && is_finished())
          add(access_path::of_choices(resource_, &other, conditions_, c));
      auto path = access_path::of_index(resource_, other, conditions_);
      const auto is_compared = [&](const row_filter& c) { return c.field == other.fields.front(); };
      if (!path || !(is_ordered(*path) || std::ranges::any_of(conditions_, is_compared))) continue;
      if (is_finished() && add(std::move(path))) return;
    }
  }

  // Calls visit(cursor) for each key in the range. Returns false if `visit` has ended the scan by returning false.
  template <class Visit>
  bool scan(const access_path& path, const key_range& range, bool backwards, const Visit& visit) const {
    const auto c = open_at(path, range, backwards);
    const scan_bound until{backwards ? range.first : range.end, backwards};
    for (bool there = c != nullptr; there && until.admits(c->key()); there = backwards ? c->prev() : c->next())
      if (!visit(*c)) return false;
    return true;
  }

  // Like scan(), but calls visit(key, stored row). Use it only if most rows of the range are needed, because it reads ahead.
  template <class Visit>
  bool scan_rows(const access_path& path, const key_range& range, bool backwards, const Visit& visit) const {
    if (path.finder != nullptr)
      return scan(path, range, backwards, [&](const cursor& at) {
        const auto bytes = bytes_of_row(path, at, tail_number(at.key()));
        return !bytes || visit(at.key(), *bytes);
      });
    const auto visit_run = [&](std::span<const entry_view> run) {
      return std::ranges::all_of(run, [&](const entry_view& e) { return visit(e.key, e.value); });
    };
    const auto c = open_at(path, range, backwards);
    return !c || c->scan({backwards ? range.first : range.end, backwards}, visit_run) != scan_end::stopped;
  }

  // Returns null if no entry follows the beginning of the range.
  std::unique_ptr<cursor> open_at(const access_path& path, const key_range& range, bool backwards) const {
    if (range.first >= range.end) return nullptr;
    auto c = path.finder != nullptr ? open_index(s_, resource_, *path.finder, range.leading) : s_.open(table_of(resource_.id));
    return (backwards ? c->seek_before(range.end) : c->seek(range.first)) ? std::move(c) : nullptr;
  }

  std::optional<std::string_view> bytes_of_row(const access_path& path, const cursor& at, std::uint64_t id) const {
    if (path.finder == nullptr) return at.value();
    return s_.get(table_of(resource_.id), row_key(resource_.id, id));
  }

  // Counts the rows of a path. The count is exact up to `most`, and always exact for a whole collection.
  std::uint64_t size_of(const access_path& path, std::uint64_t most) const {
    if (path.is_whole_collection() || conditions_.empty()) return row_count();
    std::uint64_t size = 0;
    for (const auto& range : path.ranges()) {
      if (size > most || range.first >= range.end) continue;
      if (path.finder != nullptr && !implicit_candidate(*path.finder, *resource_.row, range.leading))
        size += s_.count_range(table::index, range.first, range.end, most - size);
      else
        scan(path, range, false, [&](const cursor&) { return ++size <= most; });
    }
    return size;
  }
  std::uint64_t row_count() const { return read_number(s_, table::meta, row_count_key(resource_.id)).value_or(0); }

  // Puts the rows after the offset onto the page, until the page has reached its limit in bytes.
  void fill(page& found, const auto& sorted, const auto& read) const {
    page_budget budget(request_);
    for (auto i = request_.offset; i < sorted.size(); ++i) {
      if (budget.is_spent()) {
        found.has_more = true;
        return;
      }
      budget.add(found.rows.emplace_back(read(sorted[i])));
    }
  }
  stored_row row_with(std::uint64_t id) const { return read_row(s_, *resource_.row, resource_.id, id).value(); }
  stored_row row_in(const row_sorter& sorted, const row_sorter::entry& e) const {
    const auto stored = sorted.stored_of(e);
    return stored.empty() ? row_with(e.id) : decode_row(*resource_.row, e.id, stored);
  }
  page page_of(const row_sorter& sorted, std::span<const row_sorter::entry> rest, std::uint64_t total) const {
    const auto end = std::min<std::size_t>(rest.size(), request_.offset + request_.limit);
    page found{.rows = {}, .total = total, .has_more = sorted.has_more() || end < rest.size()};
    fill(found, rest.first(end), [&](const row_sorter::entry& e) {
      constexpr std::ptrdiff_t ahead = 8;  // the copies are in the order of the scan, so each would be a cache miss
      if (std::to_address(rest.end()) - &e > ahead) __builtin_prefetch(sorted.stored_of((&e)[ahead]).data());
      return row_in(sorted, e);
    });
    return found;
  }

  // Reads and sorts the path with the fewest rows. Returns nullopt if every path has more rows than the budget, or if the rows that the
  // offset skips take too much memory.
  std::optional<page> sort_narrowest(std::uint64_t budget) const {
    const access_path* narrowest = nullptr;
    for (const auto& path : paths_)
      if (const auto size = size_of(path, budget); narrowest == nullptr ? size <= budget : size < budget) {
        narrowest = &path;
        budget = size;
      }
    if (narrowest == nullptr) return std::nullopt;
    auto* const kept = request_.limit > first_row_budget ? context_.last_sort : nullptr;
    row_sorter sorted(order_, request_.offset + 1, request_.offset + request_.limit);
    std::uint64_t total = 0;
    row_probe probe(*resource_.row, tested_conditions(), order_.keys());
    const auto visit = [&](std::string_view key, std::string_view stored) {
      const auto& row = probe.read(tail_number(key), stored);
      if (!matches(row)) return true;
      ++total;
      return !is_ahead(row) || sorted.add(row, kept != nullptr ? stored : std::string_view());
    };
    // Scans in the direction of the sort order, so that the sorter can reject most rows at once. That helps when sorting by a time, because
    // times usually grow with the ids.
    for (const auto& range : narrowest->ranges())
      if (!scan_rows(*narrowest, range, order_.keys().front().descending, visit)) return std::nullopt;
    if (!sorted.finish()) return std::nullopt;
    auto found = page_of(sorted, sorted.entries(), total);
    if (kept != nullptr && found.has_more)
      *kept = {&resource_,        finder_, conditions_, order_.keys(), after() != nullptr ? std::optional(*after()) : std::nullopt,
               std::move(sorted), total};
    return found;
  }

  // Returns the page from the snapshot's last sort, if that was a sort of the same list and has rows after the request's cursor.
  std::optional<page> continue_last_sort() const {
    const auto* const last = context_.last_sort;
    const auto is_same = [](const row_filter& a, const row_filter& b) {
      return a.is_on(b.ref()) && a.is == b.is && a.operand.view() == b.operand.view() &&
             std::ranges::equal(a.choices, b.choices, {}, &owned_scalar::view, &owned_scalar::view);
    };
    if (last == nullptr || after() == nullptr || request_.offset > 0 || last->of != &resource_ || last->finder != finder_ ||
        last->order != order_.keys() || !std::ranges::equal(last->conditions, conditions_, is_same) ||
        (last->after && order_(*after(), *last->after)))
      return std::nullopt;
    const auto& sorted = last->rows.value();
    const auto is_behind = [&](const row_sorter::entry& e) { return !is_ahead(row_in(sorted, e)); };
    const std::span rest(std::ranges::partition_point(sorted.entries(), is_behind), sorted.entries().end());
    if (rest.empty() && sorted.has_more()) return std::nullopt;
    return page_of(sorted, rest, last->total);
  }

  // Sorts the narrowest path without a budget. Returns nullopt if the offset is so high that the skipped rows would take too much memory.
  std::optional<page> sort_fully() const {
    if (request_.offset > sort_rows_max_) return std::nullopt;
    auto found = sort_narrowest(std::numeric_limits<std::uint64_t>::max());
    if (found) found->needed_full_sort = true;
    return found;
  }

  // Sorts by id without reading the rows. That works if the index range contains only matching rows, because each index key ends with the
  // row's id. Returns nullopt if this plan does not apply, or exceeds `entries_max`.
  std::optional<page> sort_by_id(std::uint64_t entries_max) const {
    const auto& path = paths_.front();
    const auto& by = order_.keys().front();
    if (order_.keys().size() > 1 || !is_exact(path)) return std::nullopt;
    const auto is_earlier = [&](std::uint64_t a, std::uint64_t b) { return by.descending ? b < a : a < b; };
    page found;
    std::set<std::uint64_t, decltype(is_earlier)> first(is_earlier);
    scan(path, path.range, by.descending, [&](const cursor& at) {
      if (const auto id = tail_number(at.key()); after() == nullptr || (id <= after()->id) == by.descending) first.insert(first.end(), id);
      if (first.size() > request_.offset + request_.limit) {
        first.erase(std::prev(first.end()));
        found.has_more = true;
      }
      return ++found.total <= entries_max && first.size() <= request_.limit + sort_rows_max_;
    });
    if (found.total > entries_max || first.size() > request_.limit + sort_rows_max_) return std::nullopt;
    fill(found, std::vector(first.begin(), first.end()), [this](std::uint64_t id) { return row_with(id); });
    return found;
  }

  // Returns the part of an ordered path that follows the request's cursor. The cursor comes from the client, so it may only narrow the
  // range.
  key_range rest_of(const access_path& path, bool backwards) const {
    auto range = path.range;
    if (after() == nullptr) return range;
    std::vector<scalar> reached;
    if (path.ordered_by) reached.push_back(after()->values[deciding_key()].view());
    if (path.then_by && orders_ties(path) && !is_cut_in_index(reached.front()))
      reached.push_back(after()->values[deciding_key() + 1].view());
    auto key = path.prefix(reached);
    if (orders_ties(path) && std::ranges::none_of(reached, is_cut_in_index))
      key = after_prefix(key + number_key(after()->id));
    else if (backwards)
      key = after_prefix(key);
    if (backwards) return {range.first, std::min(range.end, key), range.leading};
    return {std::max(range.first, key), range.end, range.leading};
  }

  // Whether a scan of this ordered path may stop early and return a short page. The row at which it stops, matching or not, must be usable
  // as the cursor of the next page. That rules out a path ordered by a text, which may be truncated in the index or too long for a cursor.
  bool can_stop_in(const access_path& path) const {
    if (!request_.may_be_short || request_.offset > 0 || is_exact(path) || !orders_ties(path)) return false;
    if (!path.ordered_by) return order_.keys().size() == 1;
    if (path.then_by) return order_.keys().size() == 3;
    return order_.keys().size() == 2 && spec_at(*resource_.row, *path.ordered_by).kind != field_kind::text;
  }

  // Reads a page by scanning a path that is already in the wanted order. `budget` limits the rows that may be skipped, or sorted because
  // they tie. Beyond the budget, it returns a short page if possible, and otherwise nullopt.
  std::optional<page> walk(const access_path& path, std::uint64_t budget) const {
    const bool backwards = order_.keys()[deciding_key()].descending, has_ties_in_order = orders_ties(path);
    const auto& by = path.ordered_by;
    const bool skips_unread =
        is_exact(path) && has_ties_in_order && (!by || path.then_by || spec_at(*resource_.row, *by).kind != field_kind::text);
    if (is_quick() && !skips_unread && request_.offset > budget) return std::nullopt;
    auto end = request_.offset + request_.limit;
    page found;  // during the walk, `total` counts the matches so far
    page_budget bytes_left(request_);
    const auto is_on_page = [&] { return found.total >= request_.offset && found.total < end; };
    std::vector<stored_row> ties;
    std::string prefix_of_ties;
    std::uint64_t passed_over = 0, cost_of_ties = 0;
    const auto take_ties = [&] {
      std::sort(ties.begin(), ties.end(), std::cref(order_));
      for (auto& row : ties) {
        if (is_on_page() && !bytes_left.add(found.rows.emplace_back(std::move(row)))) end = found.total + 1;
        ++found.total;
      }
      ties.clear();
      cost_of_ties = 0;
    };
    std::optional<row_probe> probe;
    if (!is_exact(path)) probe.emplace(*resource_.row, tested_conditions(), order_.keys());
    scan(path, rest_of(path, backwards), backwards, [&](const cursor& at) {
      if (skips_unread && !is_on_page()) return ++found.total <= end;
      if (!ties.empty() && !at.key().starts_with(prefix_of_ties)) take_ties();
      const auto id = tail_number(at.key());
      const auto bytes = bytes_of_row(path, at, id);
      if (!bytes) return true;
      if (probe && !matches(probe->read(id, *bytes))) {  // NOLINT(bugprone-branch-clone): this avoids decoding the row
        ++passed_over;
      } else if (auto row = decode_row(*resource_.row, id, *bytes); matches(row) && is_ahead(row)) {
        ties.push_back(std::move(row));
        cost_of_ties += 1 + bytes->size() / held_bytes_per_row;
        const auto own = by ? scalar_at(ties.back().row, by->field, by->inner) : scalar();
        if (has_ties_in_order && !is_cut_in_index(own))
          take_ties();
        else if (ties.size() == 1)
          prefix_of_ties = path.prefix({own});
      } else {
        ++passed_over;
      }
      return found.total <= end && passed_over + cost_of_ties <= budget;
    });
    if (passed_over + cost_of_ties <= budget)
      take_ties();
    else if (found.total <= end)
      return can_stop_in(path) ? std::optional(short_page_after(probe->last(), std::move(found.rows))) : std::nullopt;
    found.has_more = found.total > end;
    if (found.has_more || after() != nullptr) count_matches(found);
    return found;
  }

  // Returns a page that ends early. The next page continues after the row `last`.
  //
  // A list that is sorted by creation time is scanned in id order. Its position must nevertheless be expressed in the requested order,
  // because the pages of several shards are merged by time.
  page short_page_after(const stored_row& last, std::vector<stored_row> rows) const {
    const auto order = order_.keys().size() == 1 ? row_order(request_.sort) : order_;
    return {.rows = std::move(rows), .is_counted = false, .has_more = true, .stopped_at = order.behind(last)};
  }

  void count_matches(page& found) const {
    const auto most = std::min(request_.count_limit, request_.scan_limit);
    const bool can_count = is_exact(paths_.front());
    found.total = can_count ? size_of(paths_.front(), most) : 0;
    found.is_counted = can_count && (conditions_.empty() || found.total <= most);
    found.complete = found.is_counted || !can_count || most == request_.count_limit;
  }

  std::optional<page> read_in_order() {
    if (auto found = continue_last_sort()) return found;
    gather_paths();
    const auto ordered = std::ranges::find_if(paths_, [&](const auto& path) { return is_ordered(path); });
    const bool can_walk = ordered != paths_.end(), walks_only_matches = can_walk && is_exact(*ordered);
    auto budget = std::min(first_row_budget, sort_rows_max_);
    if (is_quick()) return walks_only_matches ? walk(*ordered, budget) : std::nullopt;
    if (!walks_only_matches)
      if (auto found = sort_narrowest(can_walk ? budget : sort_rows_max_)) return found;  // sorting also counts the matches
    if (!can_walk) return sort_fully();
    if (paths_.size() == 1) budget = sort_rows_max_;
    for (;; budget = std::min(budget * row_budget_factor, sort_rows_max_)) {
      auto walked = walk(*ordered, budget);
      if (walked && !walked->stopped_at) return walked;
      if (auto found = sort_by_id(budget * index_entries_per_row)) return found;
      if (auto found = sort_narrowest(budget)) return found;
      if (budget == sort_rows_max_) return walked ? std::move(walked) : sort_fully();
    }
  }

  static bool has_creation_times(const page& found) {
    if (found.stopped_at) return found.stopped_at->values.front().view() != scalar(std::int64_t{0});
    return !found.rows.empty() && found.rows.front().created.ms != 0;
  }

  // Reads a page in order of creation. If the first page was sorted by creation time, later pages are too, even if the list has meanwhile
  // grown beyond `sorted_by_creation_max`.
  std::optional<page> read_by_creation() {
    if (after() != nullptr) {
      sort_rows_max_ = std::max(sort_rows_max_, 2 * sorted_by_creation_max);
      return read_in_order();
    }
    auto other = std::exchange(order_, order_.by_id());
    auto found = read_in_order();
    if (!found || !found->complete || !has_creation_times(*found)) return found;
    std::swap(order_, other);
    if (auto by_time = sort_narrowest(sorted_by_creation_max)) return by_time;
    std::swap(order_, other);
    return found;
  }

  // The path on which a scan of all matches costs least.
  const access_path& cheapest_path() const {
    const auto whole = std::ranges::find_if(paths_, &access_path::is_whole_collection);
    const auto* cheapest = whole != paths_.end() ? &*whole : &paths_.front();
    if (paths_.size() == 1) return *cheapest;
    auto most = row_count() / (whole != paths_.end() ? scanned_rows_per_lookup : 1);
    for (const auto& path : paths_)
      if (const auto size = path.is_whole_collection() ? most : size_of(path, most); size < most) {
        cheapest = &path;
        most = size;
      }
    return *cheapest;
  }

  // Identifies a path in the position at which a scan for totals continues. The keys of two paths are in different orders, so a scan must
  // stay on its path, even if another one has become cheaper. Two paths through the same index have the same order.
  static scalar name_of(const access_path& path) { return path.finder != nullptr ? std::int64_t{to_number(path.finder->id)} : -1; }

  // Scans the next piece of the matching rows, and returns their groups. A piece ends after `sort_rows_max_` rows, or when its groups have
  // reached the page's limit in bytes. Its position consists of the path's name and the next key.
  result<page> read_groups(const grouping& by) {
    order_ = order_.by_id();
    gather_paths();
    const access_path* path = nullptr;
    std::string from;
    if (after() == nullptr) {
      path = &cheapest_path();
    } else {
      const auto& reached = after()->values;
      if (reached.size() != 2 || !std::holds_alternative<std::string_view>(reached[1].view())) return cursor_mismatch();
      from = std::get<std::string_view>(reached[1].view());
      const auto is_branched = after()->id != 0;
      for (const auto& other : paths_)
        if (name_of(other) == reached[0].view() && (path == nullptr || other.branches.empty() != is_branched)) path = &other;
      if (path == nullptr) return rejection::overloaded("An index became unavailable while the totals were computed; try again.");
    }
    group_table table(*resource_.row, by, tested_conditions());
    row_probe probe(*resource_.row, tested_conditions(), {}, by);
    page found;
    std::uint64_t scanned = 0;
    const auto visit = [&](std::string_view key, std::string_view stored) {
      if (scanned++ > sort_rows_max_ || table.encoded_bytes() > request_.bytes_max) {
        found.end = {{path->branches.empty() ? 0U : 1U, {owned_scalar(name_of(*path)), owned_scalar(key)}}};
        return false;
      }
      if (const auto& row = probe.read(tail_number(key), stored); matches(row)) table.add(row.id, row.row.data());
      return true;
    };
    found.has_more = !std::ranges::all_of(path->ranges(), [&](const key_range& range) {
      return scan_rows(*path, {std::max(range.first, from), range.end, range.leading}, false, visit);
    });
    found.groups = std::move(table).take();
    return found;
  }

  const snapshot& s_;
  const resource_declaration& resource_;
  const page_request& request_;
  const query_context& context_;
  std::uint64_t sort_rows_max_;
  row_order order_;
  const finder_declaration* finder_ = nullptr;
  std::vector<row_filter> conditions_;
  std::size_t checked_by_index_ = 0;  // how many of the first conditions need no test; see tested_conditions()
  std::optional<row_matcher> matcher_;
  std::vector<access_path> paths_;  // the paths point into conditions_
};

}  // namespace

result<page> list_rows(const snapshot& s, const resource_declaration& resource, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context) {
  return page_reader(s, resource, request, sort_rows_max, context).read();
}

result<page> find_rows(const snapshot& s, const resource_declaration& resource, const finder_declaration& finder,
                       const std::vector<scalar>& arguments, const page_request& request, std::uint64_t sort_rows_max,
                       const query_context& context) {
  page_reader reader(s, resource, request, sort_rows_max, context);
  reader.search_by(finder, arguments);
  return reader.read();
}

}  // namespace crema::storage
