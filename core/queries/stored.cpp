#include "core/queries/stored.hpp"

#include <algorithm>
#include <map>

#include <crema/declaration.hpp>
#include <crema/money.hpp>
#include "core/encoding/codec.hpp"

namespace crema {

namespace {

const money& money_in(const field_spec& f, const void* row) { return *static_cast<const money*>(std::get<nested>(f.get(row)).object); }

// Returns the currency of each money field that is summed. Rows with different currencies are summed in different groups. A zero amount may
// have no currency; it gets the first currency that the row has, so that the row does not form a separate group.
std::vector<std::string_view> currencies_of(const value& row) {
  std::vector<std::string_view> all;
  for (const auto& f : row.type().fields)
    if (f.is_money && !f.nullable) all.emplace_back(money_in(f, row.data()).currency);
  const auto named = std::ranges::find_if(all, [](std::string_view code) { return code != no_currency; });
  if (named != all.end()) std::ranges::replace(all, no_currency, std::string_view(*named));
  return all;
}

}  // namespace

bool add_to_total(const field_spec& f, void* total, const void* row) {
  if (f.is_money) {
    const auto both = add(money_in(f, total), money_in(f, row));
    if (both) f.set(total, nested{&f, &*both});
    return both.ok();
  }
  std::int64_t both = 0;
  if (__builtin_add_overflow(std::get<std::int64_t>(f.get(total)), std::get<std::int64_t>(f.get(row)), &both)) return false;
  f.set(total, both);
  return both >= f.member_min && both <= f.member_max;
}

bool is_group_key(const finder_declaration& sum, std::size_t field) {
  return std::ranges::count(sum.fields, field) + std::ranges::count(sum.group_by, field) > 0;
}

bool is_summed(const record_type& row, const finder_declaration& sum, std::size_t field) {
  const auto& f = row.fields[field];
  return (f.kind == field_kind::integer || f.is_money) && !f.nullable && !is_group_key(sum, field);
}

bool is_in_sum(const record_type& row, const finder_declaration& sum, std::size_t field) {
  return is_summed(row, sum, field) || is_group_key(sum, field);
}

bool compares(const scalar& own, comparison is, const scalar& operand) {
  if (own == operand) return is != comparison::greater && is != comparison::less;
  if (is == comparison::equal || own == scalar()) return false;
  return (own < operand) == (is == comparison::less || is == comparison::at_most);
}

[[gnu::flatten]] bool row_filter::accepts(const scalar& own) const { return compares(own, is, operand.view()); }

result<std::vector<stored_row>> sums_of(const std::vector<stored_row>& rows, const finder_declaration& sum) {
  if (rows.empty()) return rows;
  const auto& type = rows.front().row.type();
  std::map<std::vector<scalar>, object_ptr> groups;
  for (const auto& r : rows) {
    std::vector<scalar> key;
    for (const auto at : sum.group_by) key.push_back(type.fields[at].get(r.row.data()));
    const auto currencies = currencies_of(r.row);
    key.insert(key.end(), currencies.begin(), currencies.end());
    auto& total = groups[std::move(key)];
    const bool is_first = !total;
    if (is_first) total = type.make();
    for (std::size_t at = 0; at < type.fields.size(); ++at) {
      const auto& f = type.fields[at];
      if (is_first && is_in_sum(type, sum, at))
        f.set(total.get(), f.get(r.row.data()));
      else if (is_summed(type, sum, at) && !add_to_total(f, total.get(), r.row.data()) && !f.hidden)
        return rejection::invalid({}, "The sum of '" + std::string(f.name) + "' is too large for the field's type; add up fewer rows.");
    }
  }
  std::vector<stored_row> all;
  all.reserve(groups.size());
  for (auto& [key, total] : groups) all.push_back({all.size() + 1, 0, value(type, std::move(total))});
  return all;
}

std::string list_shards(shard_mask shards) {
  std::string text;
  for (std::size_t shard = 0; shard < shards.size(); ++shard)
    if (shards[shard]) text.append(text.empty() ? "" : ", ").append(std::to_string(shard));
  return text;
}

std::uint64_t event_position::from_in(std::size_t shard) const {
  const auto found = lagging.find(shard);
  return found != lagging.end() ? found->second : from;
}

void event_position::advance(std::uint64_t to, shard_mask missing) {
  for (std::size_t shard = 0; missing.any() && shard < missing.size(); ++shard)
    if (missing[shard]) lagging.try_emplace(shard, from);
  for (auto& [shard, own] : lagging)
    if (!missing[shard]) own = std::max(own, to);
  from = std::max(from, to);
  std::erase_if(lagging, [this](const auto& shard) { return shard.second >= from; });
}

void event_query::begin_at(event_position start) {
  from = start.from;
  lagging = std::move(start.lagging);
}

void event_query::continue_after(const event_page& read) {
  auto next = position();
  next.advance(read.next, read.missing);
  begin_at(std::move(next));
  trail = read.trail;
}

}  // namespace crema
