#include "core/queries/constraints.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <crema/text.hpp>
#include "core/base/text/case_folding.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

using kind = constraint_check::kind;

search_request search_for_any(const context_declaration& in) { return {.state = in.state, .wants = search_for::any, .limit = 1}; }

// The conditions that find the rows with the same values. Empty if one of the values is null.
std::vector<detail::search_condition> equal_to(const unique_declaration& unique, const value& state) {
  std::vector<detail::search_condition> all;
  for (const auto& path : unique.fields) {
    const auto add = [&](const scalar& s) {
      const auto* const text = unique.ignores_case ? std::get_if<std::string_view>(&s) : nullptr;
      all.push_back({path, detail::comparison::equal, text != nullptr ? case_folded(*text) : operand_from(s), text != nullptr});
      return s != scalar();
    };
    if (!any_value_at(state.type().fields[path.front()], state.data(), std::span(path).subspan(1), add)) return {};
  }
  return all;
}

void add_reference_checks(const context_declaration& context, const reference_declaration& reference, const context_declaration& target,
                          const value& before, const row_view& after, std::vector<constraint_check>& all) {
  const auto& outermost = context.state->fields[reference.field.front()];
  if (before && outermost.get(before.data()) == outermost.get(after.state.data())) return;
  const bool is_hidden = is_hidden_at(*context.state, reference.field);
  std::set<scalar> known;
  if (before) for_each_reference(reference, before, [&](const std::string&, const scalar& s) { known.insert(s); });
  if (&target == &context) known.insert({scalar(static_cast<std::int64_t>(after.id)), scalar(after.key)});
  for_each_reference(reference, after.state, [&](const std::string& place, const scalar& s) {
    if (!known.insert(s).second) return;
    auto& search = all.emplace_back(constraint_check{kind::reference, &target, search_for_any(target), is_hidden ? "" : place}).search;
    if (const auto* const key = std::get_if<std::string_view>(&s))
      search.key = *key;
    else
      search.id = static_cast<std::uint64_t>(std::get<std::int64_t>(s));
  });
}

}  // namespace

rejection constraint_check::violation(const context_declaration& context) const {
  const auto& other = searched->resource->singular;
  if (is == kind::reference) {
    if (field.empty()) return rejection::invalid({}, "This " + context.resource->singular + " refers to a missing " + other + ".");
    const auto which = search.id ? other + " " + std::to_string(static_cast<std::int64_t>(*search.id)) : other + " with that key";
    return rejection::invalid(field, "Field " + in_quotes(field) + " refers to a missing " + other + ": there is no " + which + ".");
  }
  std::string names, first;
  for (const auto& c : search.conditions) {
    if (is_hidden_at(*search.state, c.path)) continue;
    if (first.empty()) first = name_at(*search.state, c.path);
    names += (names.empty() ? "" : " and ") + in_quotes(name_at(*search.state, c.path));
  }
  if (is == kind::unreferenced)
    return rejection::conflict("This " + context.resource->singular + " must continue to exist, because " +
                               (names.empty() ? "another resource" : "field " + names + " in " + searched->resource->collection) +
                               " refers to it.");
  return {rejection_kind::conflict, "Another " + other + " has the same " + (names.empty() ? "unique value" : names) + ".", first};
}

std::vector<constraint_check> checks_of_values(const system_declaration& system, const context_declaration& context, const value& before,
                                               const row_view& after) {
  std::vector<constraint_check> all;
  for (const auto& unique : context.uniques) {
    auto search = search_for_any(context);
    search.conditions = equal_to(unique, after.state);
    search.except_id = after.id;
    if (!search.conditions.empty() && !(before && meets_conditions(search, before)))
      all.push_back({kind::unique, &context, std::move(search), {}});
  }
  for (const auto& r : context.references) add_reference_checks(context, r, system.contexts[r.context], before, after, all);
  return all;
}

std::vector<constraint_check> checks_of_absence(const system_declaration& system, const context_declaration& context, std::uint64_t id,
                                                std::string_view key) {
  std::vector<constraint_check> all;
  for (const auto& referrer : system.contexts)
    for (const auto& r : referrer.references) {
      if (r.context != context.index) continue;
      const bool is_by_key = field_at(*referrer.state, r.field)->kind == field_kind::text;
      auto search = search_for_any(referrer);
      search.conditions = {{r.field, detail::comparison::equal, operand_from(is_by_key ? scalar(key) : static_cast<std::int64_t>(id))}};
      search.except_id = &referrer == &context ? id : 0;
      all.push_back({kind::unreferenced, &referrer, std::move(search), {}});
    }
  return all;
}

void for_each_reference(const reference_declaration& reference, const value& state,
                        const std::function<void(const std::string& place, const scalar& target)>& visit) {
  const auto& outermost = state.type().fields[reference.field.front()];
  const auto* const wanted = field_at(state.type(), reference.field);
  for_each_value({outermost}, outermost.get(state.data()), [&](const field_place& at, const scalar& s) {
    if (&at.field == wanted && s != scalar()) visit(at.path(), s);
  });
}

}  // namespace crema
