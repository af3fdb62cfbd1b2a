#include "storage/queries/access_path.hpp"

#include <algorithm>

#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

std::string prefix_of_values(const access_path& path, const std::vector<scalar>& values) {
  return index_prefix(*path.resource, static_cast<std::size_t>(path.finder - path.resource->finders.data()), values);
}

// Whether null and the empty text have the same bytes in this part of a key. A currency is never empty.
bool confuses_null(const record_type& row, const finder_declaration& finder, std::size_t i) {
  const auto& f = finder.parameter(row, i);
  if (f.kind != field_kind::text || (i == 0 && !finder.up_to) || (finder.is_index && i + 1 == finder.fields.size())) return false;
  if (!finder.is_declared_index()) return f.nullable;
  const auto at = field_of(finder, i);
  return may_be_null(row, at) && !is_money_member(row, at, money_currency);
}

// Narrows the range by a filter on the field that orders it. `below` and `above` enclose the keys that have the operand's value, and
// `present` is the first key whose value is not null. Returns whether the range now contains only rows that pass the filter.
bool narrow_range(key_range& range, const row_filter& filter, const std::string& below, const std::string& above,
                  const std::string& present) {
  const bool is_cut = is_cut_in_index(filter.operand.view());
  const auto keep = [&](const std::string& first, const std::string& end) {
    range.first = std::max({range.first, first, present});
    range.end = std::min(range.end, end);
    return !is_cut;
  };
  switch (filter.is) {
    case comparison::equal: return keep(below, above);
    case comparison::greater: return keep(is_cut ? below : above, range.end);
    case comparison::at_least: return keep(below, range.end);
    case comparison::less: return keep(range.first, is_cut ? above : below);
    case comparison::at_most: return keep(range.first, above);
    case comparison::is_null:
      if (filter.operand.view() == scalar(false)) return keep(range.first, range.end);
      range.end = std::min(range.end, present);
      return true;
    case comparison::not_equal:
    case comparison::one_of:
    case comparison::starts_with:
    case comparison::contains: return false;
  }
  return false;
}

void narrow_index(access_path& path, const field_ref& ordered_by, const row_filter& filter) {
  const auto& row = *path.resource->row;
  const auto below = path.prefix({operator_of(filter.is).operand == operand_kind::value ? filter.operand.view() : scalar()});
  auto present = path.range.first;
  if (filter.is == comparison::is_null && spec_at(row, ordered_by).kind == field_kind::date)
    present = path.prefix({std::int64_t{1}});  // see is_shown_as_null()
  else if (may_be_null(row, ordered_by))
    present = after_prefix(path.prefix({scalar()}));
  if (narrow_range(path.range, filter, below, after_prefix(below), present)) ++path.conditions_met;
}

void set_order(access_path& path, std::size_t first_open) {
  const auto& row = *path.resource->row;
  const auto& finder = *path.finder;
  const bool is_hashed = finder.parameter(row, first_open).kind == field_kind::literal && !(finder.up_to && path.open_fields == 1);
  if (is_hashed || confuses_null(row, finder, first_open)) return;
  path.ordered_by = field_of(finder, first_open);
  if (path.open_fields != 2) return;
  if (auto last = field_of(finder, first_open + 1); ordering_fields(row, last) == std::vector{*path.ordered_by, last})
    path.then_by = std::move(last);
}

}  // namespace

bool is_cut_in_index(const scalar& s) noexcept {
  const auto* const text = std::get_if<std::string_view>(&s);
  return text != nullptr && text->size() >= index_text_max;
}

access_path access_path::of_rows(const resource_declaration& resource, const std::vector<row_filter>& conditions) {
  const auto prefix = collection_prefix(resource.id);
  access_path path{&resource, nullptr, {prefix, after_prefix(prefix)}};
  for (const auto& c : conditions) {
    const auto operand = c.operand.view();
    const auto* const id = std::get_if<std::int64_t>(&operand);
    if (c.field != id_field || id == nullptr) continue;
    // No row has the id 0, so that id stands for the negative numbers, too.
    const auto key = prefix + number_key(static_cast<std::uint64_t>(std::max<std::int64_t>(*id, 0)));
    if (narrow_range(path.range, c, key, after_prefix(key), prefix)) ++path.conditions_met;
  }
  return path;
}

std::optional<access_path> access_path::of_index(const resource_declaration& resource, const finder_declaration& finder,
                                                 const std::vector<row_filter>& conditions) {
  if (finder.sum_of) return std::nullopt;
  const bool has_nested_path = finder.has_nested_path(*resource.row);
  access_path path{&resource, &finder};
  std::size_t i = 0;
  for (; i < finder.fields.size(); ++i) {
    const auto is_equal = [at = field_of(finder, i)](const row_filter& c) { return c.is_on(at) && c.is == comparison::equal; };
    const auto equal = has_nested_path ? conditions.begin() + static_cast<std::ptrdiff_t>(i) : std::ranges::find_if(conditions, is_equal);
    if (equal == conditions.end()) break;
    const auto operand = equal->operand.view();
    if (i == 0 && !finder.finds(operand)) return std::nullopt;
    path.range.leading.push_back(operand);
    const bool is_empty = operand == scalar() || operand == scalar(std::string_view());
    if (!is_empty || !confuses_null(*resource.row, finder, i)) ++path.conditions_met;
  }
  // No filter fixes the index's first field. The keys of all indexes are sorted by their first value before their index id, so the keys of
  // this index do not form one range. The exception is an index for an upper bound (`up_to`), whose keys begin with its id.
  if (i == 0 && !finder.up_to) return std::nullopt;
  if (i == 0 && !finder.among.empty()) return std::nullopt;  // the index omits rows whose value is not in `among`
  path.range.first = prefix_of_values(path, path.range.leading);
  path.range.end = after_prefix(path.range.first);
  path.open_fields = finder.fields.size() - i;
  if (path.open_fields > 0) set_order(path, i);
  for (const auto& c : conditions)
    if (path.ordered_by && c.is_on(*path.ordered_by)) narrow_index(path, *path.ordered_by, c);
  return path;
}

std::optional<access_path> access_path::of_choices(const resource_declaration& resource, const finder_declaration* finder,
                                                   const std::vector<row_filter>& conditions, const row_filter& choice) {
  std::vector<row_filter> with_one{{choice.field, comparison::equal, owned_scalar(scalar()), choice.inner}};
  std::vector<scalar> operands{scalar()};  // the same as in `with_one`, but pointing into `conditions`, which outlive the path
  for (const auto& c : conditions)
    if (c.is != comparison::one_of) {
      with_one.push_back(c);
      operands.push_back(c.operand.view());
    }
  access_path all{.resource = &resource, .finder = finder, .open_fields = 1};
  for (const auto& one : choice.choices) {
    with_one.front().operand = one;
    operands.front() = one.view();
    auto branch = finder != nullptr ? of_index(resource, *finder, with_one) : of_rows(resource, with_one);
    if (!branch) return std::nullopt;
    auto& leading = branch->range.leading;
    bool has_choice = finder == nullptr;
    for (std::size_t i = 0; finder != nullptr && i < leading.size(); ++i) {
      has_choice = has_choice || choice.is_on(field_of(*finder, i));
      leading[i] = *std::ranges::find(operands, leading[i]);
    }
    if (!has_choice) return std::nullopt;
    if (branch->range.first < branch->range.end) all.branches.push_back(std::move(branch->range));
  }
  std::ranges::sort(all.branches, {}, &key_range::first);
  const auto is_same = [](const key_range& a, const key_range& b) { return a.first == b.first; };
  all.branches.erase(std::unique(all.branches.begin(), all.branches.end(), is_same), all.branches.end());
  if (all.branches.empty()) all.branches.emplace_back();
  return all;
}

std::string access_path::prefix(const std::vector<scalar>& next) const {
  if (finder == nullptr) return collection_prefix(resource->id);
  auto values = range.leading;
  values.insert(values.end(), next.begin(), next.end());
  auto key = prefix_of_values(*this, values);
  if (!next.empty() && is_cut_in_index(next.back()))
    key.resize(key.size() - sizeof(std::uint64_t));  // removes the hash of a truncated text
  return key;
}

}  // namespace crema::storage
