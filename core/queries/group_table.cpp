#include "core/queries/group_table.hpp"

#define XXH_INLINE_ALL  // a key is so short that a call would cost as much as its hash
#include <xxhash.h>

#include <algorithm>
#include <utility>

#include <crema/money.hpp>
#include "core/encoding/json.hpp"
#include "core/queries/row_order.hpp"

namespace crema {

namespace {

using step_list = std::vector<const field_spec*>;

constexpr std::uint64_t encoded_total_bytes = 24, group_overhead_bytes = 128;

bool is_list_step(const field_spec* f) { return f->kind == field_kind::list; }

// The steps up to and including the innermost list on the way to the value.
step_list steps_to_list(const record_type& row, const field_ref& at) {
  auto steps = steps_to(row, at);
  while (!steps.empty() && !is_list_step(steps.back())) steps.pop_back();
  return steps;
}

std::vector<field_ref> fields_in(const grouping& by) {
  std::vector<field_ref> all;
  all.reserve(by.keys.size() + by.totals.size());
  for (const auto& key : by.keys) all.push_back(key.of);
  for (const auto& total : by.totals)
    if (total.of) all.push_back(*total.of);
  return all;
}

step_list steps_to_grouped_list(const record_type& row, const grouping& by) {
  step_list longest;
  for (const auto& at : fields_in(by))
    if (auto steps = steps_to_list(row, at); steps.size() > longest.size()) longest = std::move(steps);
  return longest;
}

bool applies_to(total_function is, const field_spec& f) {
  const bool is_number = f.is_money || f.kind == field_kind::integer || f.kind == field_kind::decimal;
  switch (is) {
    case total_function::count: return true;
    case total_function::sum:
    case total_function::avg: return is_number;
    case total_function::min:
    case total_function::max: return is_number || f.kind == field_kind::time || f.kind == field_kind::date || f.kind == field_kind::text;
  }
  return false;
}

bool is_extreme(total_function is) { return is == total_function::min || is == total_function::max; }

bool is_new_extreme(total_function is, const partial_total& total, const scalar& s) {
  const auto known = total.extreme.view();
  return std::holds_alternative<std::monostate>(known) || (is == total_function::min ? s < known : known < s);
}

std::size_t text_size(const scalar& s) {
  const auto* const text = std::get_if<std::string_view>(&s);
  return text != nullptr ? text->size() : 0;
}

const money* money_of(const scalar& s) {
  const auto* const parts = std::get_if<nested>(&s);
  return parts != nullptr && parts->field->is_money ? static_cast<const money*>(parts->object) : nullptr;
}

// The currency that an amount commits its group to. Null and money{} fit every currency.
scalar binding_currency(const scalar& s) {
  const auto* const m = money_of(s);
  return m == nullptr || (m->amount == 0 && m->currency == no_currency) ? scalar() : scalar(std::string_view(m->currency));
}

rejection bad_grouping(const char* parameter, const std::string& detail) {
  return {rejection_kind::malformed, parameter + (": " + detail), parameter, 0};
}

std::optional<rejection> check_group_key(const record_type& row, const group_key& key) {
  const auto& f = spec_at(row, key.of);
  if (f.has_parts()) return bad_grouping("groupBy", "'" + name_at(row, key.of) + "' is a record; name one of its fields.");
  if (key.unit == time_unit::exact || f.kind == field_kind::time || f.kind == field_kind::date) return std::nullopt;
  return bad_grouping("groupBy", column_name(row, key) + " needs a time or a date.");
}

std::optional<rejection> check_total(const record_type& row, const total_spec& total, const step_list& to_items) {
  const auto name = column_name(row, total);
  if (!total.of) return total.is == total_function::count ? std::nullopt : std::optional(bad_grouping("totals", name + " needs a field."));
  if (!applies_to(total.is, spec_at(row, *total.of)))
    return bad_grouping("totals", name + " needs a number" + (is_extreme(total.is) ? ", money, a time, a date or a text." : " or money."));
  if (is_extreme(total.is) || steps_to_list(row, *total.of) == to_items) return std::nullopt;
  return bad_grouping("totals", name + " would count a value once for each item of '" + std::string(to_items.back()->name) +
                                    "'. Ask for it in a request that names no field of that list.");
}

}  // namespace

std::optional<rejection> check_grouping(const record_type& row, const grouping& by) {
  const auto to_items = steps_to_grouped_list(row, by);
  for (const auto& at : fields_in(by))
    if (const auto own = steps_to_list(row, at); !std::equal(own.begin(), own.end(), to_items.begin()))
      return bad_grouping("totals", "'" + std::string(own.back()->name) + "' and '" + std::string(to_items.back()->name) +
                                        "' are different lists; send one request for each.");
  for (const auto& key : by.keys)
    if (auto why = check_group_key(row, key)) return why;
  for (const auto& total : by.totals)
    if (auto why = check_total(row, total, to_items)) return why;
  return std::nullopt;
}

std::string column_name(const record_type& row, const group_key& key) {
  auto name = name_at(row, key.of);
  return key.unit == time_unit::exact ? name : std::string(time_unit_names.at(static_cast<std::size_t>(key.unit))) + "(" + name + ")";
}

std::string column_name(const record_type& row, const total_spec& total) {
  return std::string(total_function_names.at(static_cast<std::size_t>(total.is))) + "(" + (total.of ? name_at(row, *total.of) : "") + ")";
}

bool is_money_total(const record_type& row, const total_spec& total) {
  return total.is != total_function::count && total.of && spec_at(row, *total.of).is_money;
}

void merge_total(const total_spec& total, partial_total& into, const partial_total& more) {
  into.count += more.count;
  into.sum += more.sum;
  if (more.count > 0 && is_extreme(total.is) && is_new_extreme(total.is, into, more.extreme.view())) into.extreme = more.extreme;
}

group_table::group_table(const record_type& row, const grouping& by, std::span<const row_filter> filters)
    : row_(row), by_(by), steps_to_items_(steps_to_grouped_list(row, by)), local_(by.time_zone) {
  for (const auto& key : by.keys) key_readers_.push_back(reader_of(key.of));
  for (const auto& total : by.totals) total_readers_.push_back(reader_of(total.of.value_or(field_ref{id_field})));
  for (std::size_t i = 0; i < by.totals.size(); ++i)
    if (is_money_total(row, by.totals[i])) money_totals_.push_back(i);
  std::vector<row_filter> of_items;
  for (const auto& filter : filters)
    if (!steps_to_items_.empty() && steps_to(row, filter.ref()).front() == steps_to_items_.front()) of_items.push_back(filter);
  if (!of_items.empty()) item_matcher_.emplace(row, of_items);
}

group_table::value_reader group_table::reader_of(const field_ref& at) const {
  if (at.field == id_field) return {.field = &spec_at(row_, at)};
  const auto steps = steps_to(row_, at);
  const auto skipped = std::ssize(steps_to_list(row_, at));
  return {static_cast<std::size_t>(std::ranges::count_if(steps, is_list_step)),
          {steps.begin() + skipped, steps.end()},
          steps.back(),
          steps.size() == 1 && steps.back()->kind != field_kind::date};
}

scalar group_table::read(const value_reader& reader, std::uint64_t id, const void* row) const {
  if (reader.steps.empty()) return static_cast<std::int64_t>(id);
  if (reader.is_plain) return reader.field->get(row);
  auto s = reader.steps.front()->get(reader.lists > 0 ? chosen_[reader.lists - 1].holder : row);
  for (const auto* const step : std::span(reader.steps).subspan(1)) {
    const auto* const outer = std::get_if<nested>(&s);
    if (outer == nullptr) return {};
    s = step->get(outer->object);
  }
  return is_shown_as_null(*reader.field, s) ? scalar() : s;
}

void group_table::add(std::uint64_t id, const void* row) { steps_to_items_.empty() ? add_current(id, row) : add_items(id, row, 0, row); }

void group_table::add_items(std::uint64_t id, const void* row, std::size_t step, const void* holder) {
  if (step == steps_to_items_.size()) {
    if (!item_matcher_ || item_matcher_->matches(id, row, chosen_)) add_current(id, row);
    return;
  }
  const auto* const f = steps_to_items_[step];
  const auto own = f->get(holder);
  const auto* const inside = std::get_if<nested>(&own);
  if (inside == nullptr) return;
  if (!is_list_step(f)) return add_items(id, row, step + 1, inside->object);
  for (std::size_t i = 0, items = inside->size(); i < items; ++i) {
    chosen_.push_back({f, inside->holder_at(i)});
    add_items(id, row, step + 1, chosen_.back().holder);
    chosen_.pop_back();
  }
}

[[gnu::flatten]] void group_table::add_current(std::uint64_t id, const void* row) {
  key_.clear();
  for (std::size_t i = 0; i < key_readers_.size(); ++i) append_key(by_.keys[i], *key_readers_[i].field, read(key_readers_[i], id, row));
  if (!money_totals_.empty()) append_currencies(id, row);
  auto& group = group_with(key_.view());
  for (std::size_t i = 0; i < total_readers_.size(); ++i) {
    auto s = read(total_readers_[i], id, row);
    if (std::holds_alternative<std::monostate>(s)) continue;
    if (const auto* const m = money_of(s)) s = m->amount;
    auto& total = group.totals[i];
    ++total.count;
    switch (const auto is = by_.totals[i].is) {
      case total_function::count: break;
      case total_function::sum:
      case total_function::avg: {
        const auto* const d = std::get_if<decimal>(&s);
        total.sum += d != nullptr ? int128{d->whole} * millionths_end + d->millionths : int128{std::get<std::int64_t>(s)};
        break;
      }
      case total_function::min:
      case total_function::max: keep_extreme(is, total, s); break;
    }
  }
}

void group_table::keep_extreme(total_function is, partial_total& total, const scalar& s) {
  if (!is_new_extreme(is, total, s)) return;
  text_bytes_ += text_size(s) - text_size(total.extreme.view());
  total.extreme = owned_scalar(s);
}

void group_table::append_key(const group_key& key, const field_spec& f, const scalar& s) {
  const auto* const number = std::get_if<std::int64_t>(&s);
  if (number == nullptr) return put_scalar(key_, s);
  const auto yyyymmdd = [&] { return f.kind == field_kind::time ? day_of(local_.of({*number})).yyyymmdd : *number; };
  switch (key.unit) {
    case time_unit::exact: return put_scalar(key_, f.kind == field_kind::literal ? std::int64_t{to_number(stored_id_of(f, *number))} : s);
    case time_unit::day: return put_scalar(key_, yyyymmdd());
    case time_unit::month: return put_scalar(key_, yyyymmdd() / 100);
    case time_unit::year: return put_scalar(key_, yyyymmdd() / 10'000);
  }
}

// An amount without a currency takes the first currency among the other totals. So an order without a refund is in the same group as the
// orders with one.
void group_table::append_currencies(std::uint64_t id, const void* row) {
  scalar first;
  for (const auto i : money_totals_)
    if (first.index() == 0) first = binding_currency(read(total_readers_[i], id, row));
  for (const auto i : money_totals_) {
    const auto own = binding_currency(read(total_readers_[i], id, row));
    put_scalar(key_, own.index() == 0 ? first : own);
  }
}

std::size_t group_table::key_hash::operator()(std::string_view key) const noexcept { return XXH3_64bits(key.data(), key.size()); }

partial_group& group_table::group_with(std::string_view key) {
  if (const auto known = positions_.find(key); known != positions_.end()) return groups_[known->second];
  positions_.emplace(key, groups_.size());
  text_bytes_ += key.size();
  return groups_.emplace_back(partial_group{std::string(key), std::vector<partial_total>(by_.totals.size())});
}

void group_table::merge(const partial_group& more) {
  auto& group = group_with(more.key);
  for (std::size_t i = 0; i < group.totals.size(); ++i) {
    auto& total = group.totals[i];
    text_bytes_ -= text_size(total.extreme.view());
    merge_total(by_.totals[i], total, more.totals.at(i));
    text_bytes_ += text_size(total.extreme.view());
  }
}

std::uint64_t group_table::encoded_bytes() const noexcept { return text_bytes_ + size() * (1 + by_.totals.size() * encoded_total_bytes); }

std::uint64_t group_table::memory_bytes() const noexcept {
  return 2 * text_bytes_ + size() * (group_overhead_bytes + by_.totals.size() * sizeof(partial_total));
}

std::vector<partial_group> group_table::take() && {
  positions_.clear();
  return std::move(groups_);
}

}  // namespace crema
