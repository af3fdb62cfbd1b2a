#include "http/resources/totals_request.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "core/base/text/text.hpp"
#include "core/queries/group_table.hpp"
#include "core/values/minor_units.hpp"

namespace crema::http {

namespace {

// A column's name, such as "sum(qty)". `function` is empty for a plain field.
struct column_call {
  std::string_view function, field;

  explicit column_call(std::string_view name) : field(name) {
    const auto open = name.find('(');
    if (open == std::string_view::npos || !name.ends_with(')')) return;
    function = name.substr(0, open);
    field = name.substr(open + 1, name.size() - open - 2);
  }
  /// The position of the function among `names`.
  std::optional<std::size_t> function_among(std::span<const std::string_view> names) const {
    const auto at = std::ranges::find(names, function);
    return at == names.end() ? std::nullopt : std::optional(static_cast<std::size_t>(at - names.begin()));
  }
};

rejection bad_column(const std::string& parameter, const std::string& detail) {
  return malformed_parameter(visible(parameter), visible(parameter + ": " + detail));
}

result<field_ref> field_in_column(const std::string& parameter, std::string_view name, const record_type& row) {
  if (auto at = find_query_field(row, name)) return std::move(*at);
  return bad_column(parameter, "there is no field '" + std::string(name) + "'." + hint_for_field(name, row));
}

// Money is grouped by its currency and its amount, so it has two keys.
result<std::vector<group_key>> parse_group_keys(const std::string& parameter, std::string_view name, const record_type& row) {
  const column_call named(name);
  const auto unit = named.function_among(time_unit_names);
  if (!unit) return bad_column(parameter, "'" + std::string(name) + "' is not a field, or day(), month() or year() of a field.");
  const auto at = field_in_column(parameter, named.field, row);
  if (!at) return at.why();
  std::vector<group_key> keys;
  for (auto& part : ordering_fields(row, *at)) keys.push_back({std::move(part), static_cast<time_unit>(*unit)});
  return keys;
}

result<total_spec> parse_total(const std::string& parameter, std::string_view name, const record_type& row) {
  const column_call named(name);
  const auto function = named.function_among(total_function_names);
  if (!function)
    return bad_column(parameter, "'" + std::string(name) + "' is not a total. Use count(), or count, sum, min, max or avg of a field, " +
                                     "as in sum(FIELD).");
  total_spec total{static_cast<total_function>(*function)};
  if (named.field.empty()) return total;
  if (named.field == "*") return bad_column(parameter, "write count() to count the rows.");
  const auto at = field_in_column(parameter, named.field, row);
  if (!at) return at.why();
  // A total of the bare amounts would mix currencies.
  total.of = is_money_member(row, *at, money_amount) ? money_around(row, *at) : *at;
  return total;
}

// The names in a list such as "a, b". Empty names are skipped.
std::vector<std::string_view> listed_names(std::string_view text) {
  std::vector<std::string_view> names;
  while (!text.empty())
    if (const auto name = trimmed(take_part(text, ',')); !name.empty()) names.push_back(name);
  return names;
}

std::optional<rejection> add_group_keys(std::string_view text, const record_type& row, grouping& by) {
  for (const auto name : listed_names(text)) {
    const auto keys = parse_group_keys("groupBy", name, row);
    if (!keys) return keys.why();
    for (const auto& key : *keys)
      if (std::ranges::count(by.keys, key) == 0) by.keys.push_back(key);
    if (by.keys.size() > group_keys_max) return bad_column("groupBy", "at most " + std::to_string(group_keys_max) + " fields are allowed.");
  }
  return std::nullopt;
}

// Returns the total's column, which is added if the grouping does not have it yet.
result<std::size_t> add_total(const std::string& parameter, std::string_view name, const record_type& row, grouping& by) {
  const auto total = parse_total(parameter, name, row);
  if (!total) return total.why();
  const auto at = static_cast<std::size_t>(std::ranges::find(by.totals, *total) - by.totals.begin());
  if (at == totals_max) return bad_column(parameter, "at most " + std::to_string(totals_max) + " totals are allowed.");
  if (at == by.totals.size()) by.totals.push_back(*total);
  return by.keys.size() + at;
}

std::optional<rejection> add_sort_columns(std::string_view text, const record_type& row, totals_query& query) {
  const bool descending = take_direction(text).value_or(false);
  for (const auto name : listed_names(text)) {
    if (names_total(name)) {
      const auto column = add_total("sort", name, row, query.by);
      if (!column) return column.why();
      query.sort.push_back({*column, descending});
      continue;
    }
    const auto keys = parse_group_keys("sort", name, row);
    if (!keys) return keys.why();
    for (const auto& key : *keys) {
      const auto at = std::ranges::find(query.by.keys, key);
      if (at == query.by.keys.end())
        return bad_column("sort",
                          "'" + std::string(name) + "' is not in groupBy. Sort by a field of groupBy, or by a total such as count().");
      query.sort.push_back({static_cast<std::size_t>(at - query.by.keys.begin()), descending});
    }
  }
  return std::nullopt;
}

std::optional<rejection> add_totals_parameter(const std::string& name, const std::string& text, const filter_parser& filters,
                                              totals_query& query) {
  const auto& row = *filters.resource.row;
  if (name == "sort") return add_sort_columns(text, row, query);
  if (std::ranges::count(totals_parameters, name) > 0) return std::nullopt;
  if (!names_total(name)) return filters.add(name, text, query.filters);
  if (const auto column = add_total(name, without_operator(name), row, query.by); !column) return column.why();
  if (auto why = check_grouping(row, query.by)) return why;
  return add_condition_on_total(name, text, row, query);
}

}  // namespace

bool names_total(std::string_view name) { return column_call(without_operator(name)).function_among(total_function_names).has_value(); }

std::optional<rejection> add_condition_on_total(const std::string& name, std::string_view text, const record_type& row,
                                                totals_query& query) {
  const auto total = parse_total(name, without_operator(name), row);
  if (!total) return total.why();
  const auto at = std::ranges::find(query.by.totals, *total);
  if (at == query.by.totals.end()) return bad_column(name, "the result has no such total.");
  const auto column = query.by.keys.size() + static_cast<std::size_t>(at - query.by.totals.begin());
  if (auto why = columns_of(row, query.by)[column].is_money ? reject_major_units(name, text) : std::nullopt) return why;
  auto condition = parse_condition(name, columns_of(row, query.by)[column].field, text);
  if (!condition) return condition.why();
  condition->field = column;
  query.conditions.push_back(std::move(*condition));
  return std::nullopt;
}

result<totals_request> parse_totals(const uri& target, const resource_declaration& resource, std::uint32_t size_max,
                                    const time_zone_source& time_zone) {
  if (auto why = reject_repeated_parameter(target)) return std::move(*why);
  const auto& row = *resource.row;
  totals_request parsed{.paged = {.size = size_max}};
  auto& query = parsed.query;
  // The keys come first, because the numbers of all other columns depend on them.
  if (const auto* const keys = target.parameter("groupBy"))
    if (auto why = add_group_keys(*keys, row, query.by)) return std::move(*why);
  const auto* const totals = target.parameter("totals");
  for (const auto name : listed_names(totals != nullptr && !totals->empty() ? std::string_view(*totals) : "count()"))
    if (const auto column = add_total("totals", name, row, query.by); !column) return column.why();
  const filter_parser filters{resource, nullptr, totals_parameters, time_zone};
  for (const auto& [name, text] : target.parameters) {
    if (name.empty() && text.empty()) continue;
    if (auto why = add_totals_parameter(name, text, filters, query)) return std::move(*why);
  }
  if (auto why = filters.check(query.filters)) return std::move(*why);
  if (auto why = check_grouping(row, query.by)) return std::move(*why);
  if (auto why = choose_page(target, size_max, parsed.paged)) return std::move(*why);
  const auto needs_zone = [&](const group_key& k) { return k.unit != time_unit::exact && spec_at(row, k.of).kind == field_kind::time; };
  if (std::ranges::any_of(query.by.keys, needs_zone)) query.by.time_zone = time_zone();
  return parsed;
}

}  // namespace crema::http
