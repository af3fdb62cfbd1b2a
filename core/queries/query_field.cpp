#include "core/queries/query_field.hpp"

#include <algorithm>
#include <cstdint>

#include <crema/declaration.hpp>
#include <crema/money.hpp>
#include "core/values/nested.hpp"

namespace crema {

namespace {

const field_spec& spec_of_id() {
  static const auto spec = detail::describe<std::int64_t>("id");
  return spec;
}

// A field's own name may contain a dot, so each field is tried as a prefix.
bool find_named_path(const field_list& fields, std::string_view name, field_path& path) {
  for (std::size_t at = 0; at < fields.size(); ++at) {
    const auto& f = fields[at];
    if (f.hidden || !name.starts_with(f.name)) continue;
    const auto rest = name.substr(f.name.size());
    path.push_back(at);
    if (rest.empty() || (rest.front() == '.' && find_named_path(item_of(f).parts, rest.substr(1), path))) return true;
    path.pop_back();
  }
  return false;
}

void add_query_fields(const field_spec& f, const field_ref& at, std::vector<field_ref>& all) {
  if (f.hidden) return;
  all.push_back(at);
  const auto& members = item_of(f).parts;
  for (std::size_t i = 0; i < members.size(); ++i) add_query_fields(members[i], at.member(i), all);
}

}  // namespace

field_ref field_ref::member(std::size_t position) const {
  auto deeper = *this;
  deeper.inner.push_back(position);
  return deeper;
}

field_ref field_of(const finder_declaration& finder, std::size_t i) {
  return {finder.fields[i], i < finder.inner.size() ? finder.inner[i] : field_path()};
}

std::vector<const field_spec*> steps_to(const record_type& row, const field_ref& to) {
  std::vector<const field_spec*> steps;
  const auto enter = [&steps](const field_spec& f) {
    steps.push_back(&f);
    while (steps.back()->kind == field_kind::list) steps.push_back(&steps.back()->parts.front());
  };
  enter(to.field == id_field ? spec_of_id() : row.fields[to.field]);
  for (const auto at : to.inner) enter(steps.back()->parts[at]);
  return steps;
}

const field_spec& spec_at(const record_type& row, const field_ref& at) {
  if (at.field == id_field) return spec_of_id();
  const auto* f = &item_of(row.fields[at.field]);
  for (const auto position : at.inner) f = &item_of(f->parts[position]);
  return *f;
}

std::string name_at(const record_type& row, const field_ref& at) {
  if (at.field == id_field) return "id";
  field_path whole{at.field};
  whole.insert(whole.end(), at.inner.begin(), at.inner.end());
  return name_at(row, std::span<const std::size_t>(whole));
}

bool may_be_null(const record_type& row, const field_ref& at) {
  return std::ranges::any_of(
      steps_to(row, at), [](const field_spec* f) { return f->kind == field_kind::date || (f->nullable && f->kind != field_kind::list); });
}

bool is_repeated(const record_type& row, const field_ref& at) {
  return std::ranges::any_of(steps_to(row, at), [](const field_spec* f) { return f->kind == field_kind::list; });
}

std::optional<field_ref> money_around(const record_type& row, const field_ref& at) {
  if (spec_at(row, at).is_money) return at;
  if (at.inner.empty()) return std::nullopt;
  auto outer = at;
  outer.inner.pop_back();
  return spec_at(row, outer).is_money ? std::optional(std::move(outer)) : std::nullopt;
}

bool is_money_member(const record_type& row, const field_ref& at, std::size_t position) {
  const auto whole = money_around(row, at);
  return whole && whole->member(position) == at;
}

std::vector<field_ref> ordering_fields(const record_type& row, const field_ref& at) {
  const auto whole = money_around(row, at);
  if (!whole || whole->member(money_currency) == at) return {at};
  return {whole->member(money_currency), whole->member(money_amount)};
}

std::optional<field_ref> find_query_field(const record_type& row, std::string_view name) {
  if (name == "id") return field_ref{id_field};
  field_path path;
  if (!find_named_path(row.fields, name, path)) return std::nullopt;
  return field_ref{path.front(), {path.begin() + 1, path.end()}};
}

std::vector<field_ref> query_fields(const record_type& row) {
  std::vector<field_ref> all{{id_field}};
  for (std::size_t at = 0; at < row.fields.size(); ++at) add_query_fields(row.fields[at], {at}, all);
  return all;
}

scalar scalar_at(const value& row, std::size_t field, std::span<const std::size_t> inner) {
  auto s = row.type().fields[field].get(row.data());
  for (const auto at : inner) {
    const auto* const outer = std::get_if<nested>(&s);
    if (outer == nullptr) return {};
    s = outer->field->parts[at].get(outer->object);
  }
  return s;
}

bool is_shown_as_null(const field_spec& f, const scalar& s) noexcept {
  const auto* const number = std::get_if<std::int64_t>(&s);
  return number != nullptr ? f.kind == field_kind::date && *number <= 0 : std::holds_alternative<std::monostate>(s);
}

scalar in_sort_order(const field_spec& member, const scalar& s) noexcept {
  const auto* const text = std::get_if<std::string_view>(&s);
  return text != nullptr && member.format == &text_format::currency && *text == no_currency ? std::string_view("-") : s;
}

}  // namespace crema
