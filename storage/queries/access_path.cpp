#include "storage/queries/access_path.hpp"

#include <algorithm>

#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

std::string prefix_of_values(const access_path& path, const std::vector<scalar>& values) {
  return index_prefix(*path.resource, static_cast<std::size_t>(path.finder - path.resource->finders.data()), values);
}

std::string prefix_of_next(const access_path& path, std::vector<scalar> leading, const scalar& next) {
  leading.push_back(next);
  auto prefix = prefix_of_values(path, leading);
  if (is_cut_in_index(next)) prefix.resize(prefix.size() - sizeof(std::uint64_t));  // removes the hash that follows a truncated text
  return prefix;
}

// Whether null and the empty text have the same bytes in this part of a key.
bool confuses_null(const finder_declaration& finder, const field_spec& f, std::size_t i) {
  return f.kind == field_kind::text && f.nullable && (i > 0 || finder.up_to) && !(finder.is_index && i + 1 == finder.fields.size());
}

void narrow_to_bound(access_path& path, const row_filter& bound) {
  const bool is_cut = is_cut_in_index(bound.operand.view());
  auto& range = path.range;
  const auto below = prefix_of_next(path, range.leading, bound.operand.view()), above = after_prefix(below);
  if (bound.is == comparison::greater || bound.is == comparison::at_least)
    range.first = std::max(range.first, bound.is == comparison::at_least || is_cut ? below : above);
  else
    range.end = std::min(range.end, bound.is == comparison::at_most || is_cut ? above : below);
  if (path.resource->row->fields[bound.field].nullable)
    range.first = std::max(range.first, after_prefix(prefix_of_next(path, range.leading, {})));
  if (!is_cut) ++path.conditions_met;
}

}  // namespace

bool is_cut_in_index(const scalar& s) noexcept {
  const auto* const text = std::get_if<std::string_view>(&s);
  return text != nullptr && text->size() >= index_text_max;
}

access_path access_path::of_rows(const resource_declaration& resource) {
  const auto prefix = collection_prefix(resource.id);
  return {&resource, nullptr, {prefix, after_prefix(prefix)}};
}

std::optional<access_path> access_path::of_index(const resource_declaration& resource, const finder_declaration& finder,
                                                 const std::vector<row_filter>& conditions) {
  if (finder.sum_of) return std::nullopt;
  const bool has_nested_path = finder.has_nested_path(*resource.row);
  access_path path{&resource, &finder};
  std::size_t i = 0;
  for (; i < finder.fields.size(); ++i) {
    const auto is_equal = [&](const row_filter& c) { return c.field == finder.fields[i] && c.is == comparison::equal; };
    const auto equal = has_nested_path ? conditions.begin() + static_cast<std::ptrdiff_t>(i) : std::ranges::find_if(conditions, is_equal);
    if (equal == conditions.end()) break;
    const auto operand = equal->operand.view();
    if (i == 0 && !finder.finds(operand)) return std::nullopt;
    path.range.leading.push_back(operand);
    const bool is_empty = operand == scalar() || operand == scalar(std::string_view());
    if (!is_empty || !confuses_null(finder, finder.parameter(*resource.row, i), i)) ++path.conditions_met;
  }
  // No filter fixes the index's first field. The keys of all indexes are sorted by their first value before their index id, so the keys of
  // this index do not form one range. The exception is an index for an upper bound (`up_to`), whose keys begin with its id.
  if (i == 0 && !finder.up_to) return std::nullopt;
  if (i == 0 && !finder.among.empty()) return std::nullopt;  // the index omits rows whose value is not in `among`
  path.range.first = prefix_of_values(path, path.range.leading);
  path.range.end = after_prefix(path.range.first);
  path.open_fields = finder.fields.size() - i;
  if (path.open_fields > 0) {
    const auto& next = finder.parameter(*resource.row, i);
    const bool is_hashed = next.kind == field_kind::literal && !(finder.up_to && path.open_fields == 1);
    if (!is_hashed && !confuses_null(finder, next, i)) path.ordered_by = finder.fields[i];
  }
  for (const auto& c : conditions)
    if (c.field == path.ordered_by) narrow_to_bound(path, c);
  return path;
}

std::string access_path::prefix() const {
  return finder != nullptr ? prefix_of_values(*this, range.leading) : collection_prefix(resource->id);
}

std::string access_path::prefix(const scalar& next) const { return prefix_of_next(*this, range.leading, next); }

}  // namespace crema::storage
