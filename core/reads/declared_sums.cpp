#include "core/reads/declared_sums.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <crema/money.hpp>
#include "core/queries/group_table.hpp"

namespace crema {

namespace {

bool is_key_of_sum(const finder_declaration& sum, std::size_t field) {
  return std::ranges::count(sum.fields, field) + std::ranges::count(sum.group_by, field) > 0;
}

// Returns false if the total does not fit into the field.
bool set_sum(const field_spec& f, void* object, const total_cell& total) {
  const auto n = std::get<std::int64_t>(total.value.view());
  if (f.is_money) {
    const money amount{n, total.currency.empty() ? std::string(no_currency) : total.currency};
    f.set(object, nested{&f, &amount});
    return true;
  }
  f.set(object, n);
  return n >= f.member_min && n <= f.member_max;
}

result<std::vector<stored_row>> sums_as_rows(const record_type& type, const totals_query& query, std::vector<partial_group> groups) {
  const auto lines = finish_totals(type, query, std::move(groups));
  if (!lines) return lines.why();
  std::vector<stored_row> all;
  all.reserve(lines->size());
  for (const auto& line : *lines) {
    auto object = type.make();
    auto cell = line.begin();
    for (const auto& key : query.by.keys) {
      const auto& f = type.fields[key.of.field];
      const auto s = (cell++)->value.view();
      f.set(object.get(), s.index() == 0 && !f.nullable ? scalar(std::int64_t{0}) : s);  // a date that is not set is grouped as null
    }
    for (const auto& total : query.by.totals)
      if (const auto& f = type.fields[total.of.value_or(field_ref{}).field]; !set_sum(f, object.get(), *cell++) && !f.hidden)
        return rejection::invalid({}, "The sum of '" + std::string(f.name) + "' is too large for the field's type; add up fewer rows.");
    all.push_back({all.size() + 1, 0, value(type, std::move(object))});
  }
  return all;
}

}  // namespace

bool is_summed(const record_type& row, const finder_declaration& sum, std::size_t field) {
  const auto& f = row.fields[field];
  return (f.kind == field_kind::integer || f.is_money) && !f.nullable && !is_key_of_sum(sum, field);
}

bool is_in_sum(const record_type& row, const finder_declaration& sum, std::size_t field) {
  return is_summed(row, sum, field) || is_key_of_sum(sum, field);
}

grouping grouping_of(const record_type& row, const finder_declaration& sum) {
  grouping by;
  for (const auto* const keys : {&sum.group_by, &sum.fields})
    for (const auto at : *keys) by.keys.push_back({{at}});
  for (std::size_t at = 0; at < row.fields.size(); ++at)
    if (is_summed(row, sum, at)) by.totals.push_back({total_function::sum, field_ref{at}});
  return by;
}

result<std::vector<stored_row>> read_sums(const query_port& port, totals_source source, const totals_query& query) {
  const auto& resource = resource_of(port.system(), source.from);
  source.finder = source.arguments.empty() ? nullptr : &resource.finders[source.finder->sum_of.value_or(0)];
  auto groups = read_groups(port, source, query);
  if (!groups) return groups.why();
  return sums_as_rows(*resource.row, query, std::move(*groups));
}

result<std::vector<stored_row>> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum) {
  if (rows.empty()) return rows;
  const auto& type = rows.front().row.type();
  const totals_query query{grouping_of(type, sum)};
  group_table table(type, query.by);
  for (const auto& r : rows) table.add(r.id, r.row.data());
  return sums_as_rows(type, query, std::move(table).take());
}

}  // namespace crema
