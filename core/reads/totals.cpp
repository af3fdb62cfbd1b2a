#include "core/reads/totals.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "core/queries/group_table.hpp"
#include "core/queries/row_order.hpp"

namespace crema {

namespace {

// A group whose key has been decoded.
struct decoded_group {
  std::vector<owned_scalar> keys{};
  std::vector<std::string> currencies{};  // one for each total of money; all are empty, or none
  std::vector<partial_total> totals{};
};

decoded_group decode_group(const record_type& row, const grouping& by, partial_group group) {
  decoded_group decoded{.totals = std::move(group.totals)};
  wire::reader in(group.key);
  for (const auto& key : by.keys) {
    auto s = read_scalar(in);
    if (const auto* const id = std::get_if<std::int64_t>(&s))
      if (const auto& f = spec_at(row, key.of); f.kind == field_kind::literal) s = literal_with(f, static_cast<stored_id>(*id));
    decoded.keys.emplace_back(s);
  }
  while (!in.done()) {
    const auto s = read_scalar(in);
    const auto* const code = std::get_if<std::string_view>(&s);
    decoded.currencies.emplace_back(code != nullptr ? *code : "");
  }
  return decoded;
}

bool has_same_keys(const decoded_group& a, const decoded_group& b) {
  return std::ranges::equal(a.keys, b.keys, {}, &owned_scalar::view, &owned_scalar::view);
}

bool has_lower_keys(const decoded_group& a, const decoded_group& b) {
  if (has_same_keys(a, b)) return a.currencies < b.currencies;
  return std::ranges::lexicographical_compare(a.keys, b.keys, std::less<>(), &owned_scalar::view, &owned_scalar::view);
}

// Rows whose amounts are all null or money{} form a group without a currency. That group joins the group that has the same keys, unless
// there are several currencies to choose from. `groups` must be sorted, so that a group without a currency precedes the others.
void join_groups_without_currency(const grouping& by, std::vector<decoded_group>& groups) {
  const auto is_like = [&](std::size_t a, std::size_t b) { return b < groups.size() && has_same_keys(groups[a], groups[b]); };
  std::vector<decoded_group> joined;
  for (std::size_t at = 0; at < groups.size(); ++at) {
    auto& own = groups[at];
    if (own.currencies.empty() || !own.currencies.front().empty() || !is_like(at, at + 1) || is_like(at, at + 2))
      joined.push_back(std::move(own));
    else
      for (std::size_t i = 0; i < by.totals.size(); ++i) merge_total(by.totals[i], groups[at + 1].totals[i], own.totals[i]);
  }
  groups = std::move(joined);
}

// Rounds to the nearest integer, and a tie to the even one.
int128 rounded_quotient(int128 dividend, int128 divisor) {
  const auto rest = (dividend % divisor + divisor) % divisor;
  const auto below = (dividend - rest) / divisor;
  return 2 * rest > divisor || (2 * rest == divisor && below % 2 != 0) ? below + 1 : below;
}

// Returns nullopt if the number does not fit. For a decimal, `n` is in millionths.
std::optional<scalar> narrowed(int128 n, field_kind kind) {
  const bool is_decimal = kind == field_kind::decimal;
  const auto millionths = is_decimal ? (n % millionths_end + millionths_end) % millionths_end : 0;
  const auto whole = is_decimal ? (n - millionths) / millionths_end : n;
  const auto fitted = static_cast<std::int64_t>(whole);
  if (fitted != whole) return std::nullopt;
  return is_decimal ? scalar(decimal(fitted, static_cast<std::uint32_t>(millionths))) : scalar(fitted);
}

std::optional<scalar> final_value(const record_type& row, const total_spec& spec, const totals_column& column, const partial_total& total) {
  switch (spec.is) {
    case total_function::count: return static_cast<std::int64_t>(total.count);
    case total_function::min:
    case total_function::max: return total.extreme.view();
    case total_function::sum: return total.count == 0 ? scalar() : narrowed(total.sum, column.field.kind);
    case total_function::avg: {
      if (total.count == 0) return scalar();
      const bool is_of_integers = spec.of && spec_at(row, *spec.of).kind == field_kind::integer;
      return narrowed(rounded_quotient(total.sum * (is_of_integers ? millionths_end : 1), total.count), column.field.kind);
    }
  }
  return std::nullopt;
}

result<totals_line> line_of_group(const record_type& row, const grouping& by, std::span<const totals_column> columns, decoded_group group) {
  totals_line line;
  line.reserve(columns.size());
  for (auto& key : group.keys) line.push_back({std::move(key)});
  std::size_t next_currency = 0;
  for (std::size_t i = 0; i < by.totals.size(); ++i) {
    const auto& column = columns[line.size()];
    const auto s = final_value(row, by.totals[i], column, group.totals[i]);
    if (!s) return rejection::invalid({}, column.name + " does not fit into 64 bits; add up fewer rows.");
    const bool has_currency = column.is_money && next_currency < group.currencies.size();
    line.push_back({owned_scalar(*s), has_currency ? group.currencies[next_currency++] : std::string()});
  }
  return line;
}

std::optional<rejection> check_currencies(const record_type& row, const totals_query& query, const std::vector<totals_line>& lines) {
  for (const auto& condition : query.conditions) {
    if (!condition.depends_on_unit()) continue;
    std::set<std::string_view> currencies;
    for (const auto& line : lines)
      if (const auto& code = line[condition.field].currency; !code.empty()) currencies.insert(code);
    if (currencies.size() < 2) continue;
    const auto& total = query.by.totals[condition.field - query.by.keys.size()];
    const auto name = column_name(row, total);
    const std::string first(*currencies.begin());
    return rejection::invalid(name, name + " has amounts in " + first + " and in " + std::string(*currencies.rbegin()) +
                                        ", which cannot be compared with one number. Add a filter such as " +
                                        name_at(row, total.of.value_or(field_ref{})) + ".currency=" + first + ".");
  }
  return std::nullopt;
}

bool line_precedes(const std::vector<sort_key>& sort, const totals_line& a, const totals_line& b) {
  for (const auto& key : sort) {
    const auto& x = (key.descending ? b : a)[key.field.value_or(0)];
    const auto& y = (key.descending ? a : b)[key.field.value_or(0)];
    if (x.currency != y.currency) return x.currency < y.currency;
    if (x.value.view() != y.value.view()) return x.value.view() < y.value.view();
  }
  return false;
}

}  // namespace

std::vector<totals_column> columns_of(const record_type& row, const grouping& by) {
  const auto& integer = spec_at(row, {id_field});
  const auto of_kind = [&integer](field_kind kind) {
    auto f = integer;
    f.kind = kind;
    return f;
  };
  std::vector<totals_column> all;
  all.reserve(by.keys.size() + by.totals.size());
  for (const auto& key : by.keys) {
    const auto kind = key.unit == time_unit::day ? field_kind::date : field_kind::integer;
    all.push_back(
        {column_name(row, key), key.unit == time_unit::exact ? spec_at(row, key.of) : of_kind(kind), false, key.unit == time_unit::month});
  }
  for (const auto& total : by.totals) {
    auto& column = all.emplace_back(totals_column{column_name(row, total), integer, is_money_total(row, total)});
    if (column.is_money || !total.of || total.is == total_function::count) continue;
    column.field = total.is == total_function::avg ? of_kind(field_kind::decimal) : spec_at(row, *total.of);
  }
  return all;
}

result<std::vector<partial_group>> read_groups(const query_port& port, const totals_source& source, const totals_query& query) {
  group_table all(*resource_of(port.system(), source.from).row, query.by);
  page_request piece{.sort = {}, .without_shards = source.without_shards, .filters = query.filters, .count_limit = 0, .totals = query.by};
  for (;;) {
    auto found = source.finder != nullptr ? port.find(source.from, *source.finder, source.arguments, piece) : port.list(source.from, piece);
    if (!found) return found.why();
    for (const auto& group : found->groups) all.merge(group);
    if (all.size() > source.groups_max)
      return rejection::invalid(
          {}, "The result has more than " + std::to_string(source.groups_max) + " groups. Narrow the filters, or group by fewer fields.");
    if (all.memory_bytes() > groups_bytes_max)
      return rejection::invalid({}, "The groups of the result need more than " + std::to_string(groups_bytes_max >> 20U) +
                                        " MiB. Narrow the filters, or ask for fewer totals or shorter texts.");
    if (!found->has_more) return std::move(all).take();
    piece.after = std::move(found->end);
  }
}

result<std::vector<totals_line>> finish_totals(const record_type& row, const totals_query& query, std::vector<partial_group> groups) {
  std::vector<decoded_group> decoded;
  decoded.reserve(groups.size());
  for (auto& group : groups) decoded.push_back(decode_group(row, query.by, std::move(group)));
  std::ranges::sort(decoded, has_lower_keys);
  join_groups_without_currency(query.by, decoded);
  const auto columns = columns_of(row, query.by);
  std::vector<totals_line> lines;
  lines.reserve(decoded.size());
  for (auto& group : decoded) {
    auto line = line_of_group(row, query.by, columns, std::move(group));
    if (!line) return line.why();
    lines.push_back(std::move(*line));
  }
  if (auto why = check_currencies(row, query, lines)) return std::move(*why);
  for (const auto& condition : query.conditions)
    std::erase_if(lines, [&](const totals_line& line) { return !condition.accepts(line[condition.field].value.view()); });
  std::ranges::stable_sort(lines, [&](const auto& a, const auto& b) { return line_precedes(query.sort, a, b); });
  return lines;
}

result<std::vector<totals_line>> read_totals(const query_port& port, const totals_source& source, const totals_query& query) {
  auto groups = read_groups(port, source, query);
  if (!groups) return groups.why();
  if (groups->empty() && query.by.keys.empty()) groups->push_back({{}, std::vector<partial_total>(query.by.totals.size())});
  return finish_totals(*resource_of(port.system(), source.from).row, query, std::move(*groups));
}

}  // namespace crema
