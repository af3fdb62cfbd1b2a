#include "core/queries/search_range.hpp"

#include <algorithm>
#include <utility>

#include "core/base/text/case_folding.hpp"
#include "core/queries/stored.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

bool holds_for(const detail::search_condition& c, const value& state) {
  const auto operand = view_of(c.with);
  return any_value_at(state.type().fields[c.path.front()], state.data(), std::span(c.path).subspan(1), [&](const scalar& own) {
    const auto* const text = c.ignores_case ? std::get_if<std::string_view>(&own) : nullptr;
    return text != nullptr ? compares(std::string_view(case_folded(*text)), c.is, operand) : compares(own, c.is, operand);
  });
}

bool comes_first(const search_request& request, std::uint64_t a_id, const value& a, std::uint64_t b_id, const value& b) {
  if (request.order) {
    const auto& f = request.state->fields[*request.order];
    if (const auto x = f.get(a.data()), y = f.get(b.data()); x != y) return request.is_descending ? y < x : x < y;
  }
  return request.is_descending ? b_id < a_id : a_id < b_id;
}

}  // namespace

scalar view_of(const detail::operand& o) {
  if (const auto* const text = std::get_if<std::string>(&o)) return std::string_view(*text);
  if (const auto* const n = std::get_if<std::int64_t>(&o)) return *n;
  if (const auto* const d = std::get_if<decimal>(&o)) return *d;
  return std::holds_alternative<bool>(o) ? scalar(std::get<bool>(o)) : scalar();
}

detail::operand operand_from(const scalar& s) {
  if (const auto* const text = std::get_if<std::string_view>(&s)) return std::string(*text);
  if (const auto* const n = std::get_if<std::int64_t>(&s)) return *n;
  if (const auto* const d = std::get_if<decimal>(&s)) return *d;
  return std::holds_alternative<bool>(s) ? detail::operand(std::get<bool>(s)) : detail::operand();
}

bool meets_conditions(const search_request& request, const value& state) {
  return std::ranges::all_of(request.conditions, [&](const detail::search_condition& c) { return holds_for(c, state); });
}

bool is_found_by(const search_request& request, const row_view& row) {
  return row.state && row.id != request.except_id && request.id.value_or(row.id) == row.id && (!request.key || *request.key == row.key) &&
         meets_conditions(request, row.state);
}

void sort_and_limit(const search_request& request, std::vector<reference_row>& rows) {
  std::ranges::sort(rows,
                    [&](const reference_row& a, const reference_row& b) { return comes_first(request, a.id, a.state, b.id, b.state); });
  if (rows.size() > request.limit) rows.resize(request.limit);
}

bool search_range::contains(const row_view& row) const {
  if (last_.id != 0 && request_.wants == search_for::any && row.id != last_.id) return false;
  return is_found_by(request_, row) && (last_.id == 0 || !comes_first(request_, last_.id, last_.state, row.id, row.state));
}

bool search_range::is_changed_by(const row_view& before, const value& after) const {
  if (before.state.data() == after.data()) return false;
  const bool was_inside = contains(before), is_inside = contains({before.id, before.key, after});
  return request_.wants == search_for::rows ? was_inside || is_inside : was_inside != is_inside;
}

}  // namespace crema
