#include "http/resources/filter_parameters.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <crema/calendar.hpp>
#include <crema/money.hpp>
#include "core/base/text/case_folding.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/reads/declared_sums.hpp"
#include "core/values/minor_units.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

// The properties of a value that decide which operators apply to it.
struct filtered_kind {
  const field_spec& field;
  bool is_nullable = false;
  bool has_ordered_text = false;

  bool allows(const filter_operator& o) const {
    switch (o.domain) {
      case operator_domain::any_value: return !field.has_parts();
      case operator_domain::text: return field.kind == field_kind::text;
      case operator_domain::nullable: return is_nullable;
      case operator_domain::ordered:
        if (field.kind == field_kind::text) return has_ordered_text;
        return !field.has_parts() && field.kind != field_kind::boolean && field.kind != field_kind::literal;
    }
    return false;
  }
};

filtered_kind kind_of_value(const resource_declaration& resource, const field_ref& at) {
  const auto ends_with_it = [&](const finder_declaration& f) {
    return !f.is_for_constraint && (f.is_index || f.up_to) && field_of(f, f.fields.size() - 1) == at;
  };
  const auto& row = *resource.row;
  const auto& f = spec_at(row, at);
  return {f, may_be_null(row, at),
          f.kind == field_kind::text && !money_around(row, at) && std::ranges::any_of(resource.finders, ends_with_it)};
}

// In a declared sum, `qty=3` could mean the rows or the sums with that quantity.
bool is_ambiguous_in(const finder_declaration* finder, const record_type& row, const field_ref& at) {
  return finder != nullptr && finder->sum_of && at.field != id_field && is_summed(row, *finder, at.field) &&
         !is_money_member(row, at, money_currency);
}

void append_listed(std::string& list, std::string_view one) { list.append(list.empty() ? "" : ", ").append(one); }

std::string bracketed(const filter_operator& o) { return "[" + std::string(o.name) + "]"; }

// An operator that is not known gets no hint. The nearest spelling usually has another meaning, as `gt` has for `ge`.
result<comparison> find_operator(const std::string& name, const filtered_kind& kind) {
  const auto subject = without_operator(name);
  const auto suffix = subject.size() == name.size() ? "[eq]" : name.substr(subject.size());
  std::string allowed;
  for (const auto& o : filter_operators) {
    if (!kind.allows(o)) continue;
    if (bracketed(o) == suffix) return o.is;
    append_listed(allowed, bracketed(o));
  }
  auto detail = "There is no parameter '" + visible(name) + "'.";
  if (!allowed.empty()) detail += " The operators for " + std::string(subject) + " are " + allowed + ".";
  if (kind.field.is_money)
    return malformed_parameter(visible(name), detail + " To compare money, filter by " + std::string(subject) + ".amount and " +
                                                  std::string(subject) + ".currency.");
  const auto member = std::ranges::find(kind.field.parts, false, &field_spec::hidden);
  if (member != kind.field.parts.end())
    detail += " To filter by a member, name it, as in " + std::string(subject) + "." + std::string(member->name) + ".";
  return malformed_parameter(visible(name), detail);
}

// Splits at commas. As in CSV, a value in double quotes may contain commas, and two quotes inside it stand for one.
result<std::vector<std::string>> split_choices(const std::string& name, std::string_view text) {
  const auto misplaced_quote = [&] {
    return malformed_parameter(name, name + ": a value that begins with a quote must end with one. Double each quote inside it.");
  };
  std::vector<std::string> all;
  for (;; text.remove_prefix(1)) {
    if (all.size() == filter_choices_max)
      return malformed_parameter(name, name + ": at most " + std::to_string(filter_choices_max) + " values are allowed.");
    auto& one = all.emplace_back();
    if (!text.starts_with('"')) {
      one = text.substr(0, text.find(','));
      text.remove_prefix(one.size());
      // These are the habits of SQL and of prose. Taken literally, such a value would match nothing, without a sign of the mistake.
      if (one.starts_with('(') || one.starts_with('\'') || trimmed(one) != one)
        return malformed_parameter(name, name + ": separate the values by commas alone, as in a,b. Put a value in double quotes if it " +
                                             "has a space at either end, or begins with a parenthesis or an apostrophe.");
    }
    while (text.starts_with('"')) {
      const auto end = text.find('"', 1);
      if (end == std::string_view::npos) return misplaced_quote();
      const bool is_doubled = text.substr(end + 1).starts_with('"');
      one += text.substr(1, is_doubled ? end : end - 1);
      text.remove_prefix(end + 1);
    }
    if (text.empty()) return all;
    if (text.front() != ',') return misplaced_quote();
  }
}

result<row_filter> filter_from_text(const std::string& name, field_spec read_as, comparison is, std::string_view text) {
  read_as.name = without_operator(name);
  row_filter filter{0, is, owned_scalar(scalar())};
  std::vector<std::string> texts{std::string(text)};
  const auto operand = operator_of(is).operand;
  if (operand == operand_kind::boolean) {
    read_as.name = name;
    read_as.kind = field_kind::boolean;
  } else if (operand == operand_kind::values) {
    auto listed = split_choices(name, text);
    if (!listed) return listed.why();
    texts = std::move(*listed);
  }
  for (const auto& one : texts) {
    const auto parsed = from_text(read_as, one);
    const auto* const hint = read_as.kind == field_kind::time ? " It needs Z or a UTC offset, whose + is written as %2B." : "";
    if (!parsed) return malformed_parameter(name, parsed.why().detail + hint);
    const bool is_whole_code =
        read_as.format == &text_format::currency && (operand == operand_kind::value || operand == operand_kind::values);
    if (is_whole_code && read_as.sanitize != nullptr && one != no_currency && !read_as.sanitize(one))
      return malformed_parameter(name, "Field '" + std::string(read_as.name) + "' must " + std::string(read_as.sanitize_rule) + ".");
    switch (operand) {
      case operand_kind::value:
      case operand_kind::boolean: filter.operand = owned_scalar(*parsed); break;
      case operand_kind::values: filter.choices.emplace_back(*parsed); break;
      case operand_kind::fragment: filter.operand = owned_scalar(std::string_view(case_folded(one))); break;
    }
  }
  return filter;
}

// Digits alone are milliseconds.
bool begins_with_day(std::string_view text) { return text.substr(0, text.find(',')).size() == 10 && text[4] == '-'; }

// Turns a comparison with a date into comparisons with the start and the end of that day in `time_zone`.
std::optional<rejection> add_day_filter(const std::string& name, const row_filter& day, const std::string& time_zone,
                                        std::vector<row_filter>& filters) {
  const auto add = [&](comparison is, std::chrono::hours after_midnight) {
    const calendar_date date{static_cast<std::int32_t>(std::get<std::int64_t>(day.operand.view()))};
    filters.push_back({day.field, is, owned_scalar(to_instant(date, after_midnight, time_zone).ms), day.inner});
    return std::nullopt;
  };
  constexpr std::chrono::hours begin{0}, end{24};
  switch (day.is) {
    case comparison::equal: add(comparison::at_least, begin); return add(comparison::less, end);
    case comparison::greater: return add(comparison::at_least, end);
    case comparison::at_least: return add(comparison::at_least, begin);
    case comparison::less: return add(comparison::less, begin);
    case comparison::at_most: return add(comparison::less, end);
    case comparison::not_equal:
    case comparison::one_of:
    case comparison::is_null:
    case comparison::starts_with:
    case comparison::contains: break;
  }
  return malformed_parameter(name, name + ": this operator needs exact times. A date can be used with equality and with ranges.");
}

rejection unknown_filter(const filter_parser& parser, const std::string& name) {
  const auto& row = *parser.resource.row;
  std::vector<std::string> fields;
  for (const auto& at : query_fields(row))
    if (!spec_at(row, at).has_parts()) fields.push_back(name_at(row, at));
  const auto subject = without_operator(name);
  auto known = subject.size() == name.size() ? parser.reserved : std::vector<std::string_view>();
  known.insert(known.end(), fields.begin(), fields.end());
  std::string listed, operators;
  for (const auto one : parser.reserved) append_listed(listed, one);
  for (const auto& one : fields)
    if (std::ranges::count(parser.reserved, one) == 0) append_listed(listed, one);
  for (const auto& o : filter_operators) append_listed(operators, bracketed(o));
  return malformed_parameter(visible(name), "There is no parameter '" + visible(name) + "'." + did_you_mean(subject, known) +
                                                " This list takes " + listed + ". A field may be followed by an operator: " + operators +
                                                ".");
}

rejection ambiguous_filter(const resource_declaration& resource, const std::string& name, const field_ref& at) {
  const auto total = "sum(" + std::string(resource.row->fields[at.field].name) + ")" + name.substr(without_operator(name).size());
  return malformed_parameter(visible(name), visible(name) + ": this field is added up, so the filter could mean rows or sums. To select " +
                                                "sums, write " + visible(total) + ". To select the rows to add up, use /" +
                                                resource.collection + "/totals.");
}

}  // namespace

std::string_view without_operator(std::string_view name) { return name.ends_with(']') ? name.substr(0, name.rfind('[')) : name; }

std::vector<filter_parameter> filter_parameters(const resource_declaration& resource, const finder_declaration* finder,
                                                const std::vector<std::string_view>& reserved) {
  std::vector<filter_parameter> all;
  for (const auto& at : query_fields(*resource.row)) {
    if (is_ambiguous_in(finder, *resource.row, at)) continue;
    const auto name = name_at(*resource.row, at);
    const auto kind = kind_of_value(resource, at);
    for (const auto& o : filter_operators)
      if (const bool is_plain = o.is == comparison::equal && std::ranges::count(reserved, name) == 0; kind.allows(o))
        all.push_back({is_plain ? name : name + bracketed(o), at, o.is});
  }
  return all;
}

std::optional<rejection> filter_parser::add(const std::string& name, std::string_view text, std::vector<row_filter>& filters) const {
  const auto at = find_query_field(*resource.row, without_operator(name));
  if (!at) return unknown_filter(*this, name);
  if (is_ambiguous_in(finder, *resource.row, *at)) return ambiguous_filter(resource, name, *at);
  const auto kind = kind_of_value(resource, *at);
  const auto is = find_operator(name, kind);
  if (!is) return is.why();
  if (auto why = is_money_member(*resource.row, *at, money_amount) ? reject_major_units(name, text) : std::nullopt) return why;
  auto read_as = kind.field;
  const bool is_day = read_as.kind == field_kind::time && begins_with_day(text);
  if (is_day) read_as.kind = field_kind::date;
  auto filter = filter_from_text(name, std::move(read_as), *is, text);
  if (!filter) return filter.why();
  filter->field = at->field;
  filter->inner = at->inner;
  if (is_day) return add_day_filter(name, *filter, time_zone(), filters);
  // A date that is not set is stored as 0 and shown as null. Like any null, it must pass no comparison.
  const bool passes_unset_date = kind.field.kind == field_kind::date && *is != comparison::is_null && filter->accepts(std::int64_t{0});
  filters.push_back(std::move(*filter));
  if (passes_unset_date) filters.push_back({at->field, comparison::is_null, owned_scalar(false), at->inner});
  return std::nullopt;
}

std::optional<rejection> filter_parser::check(const std::vector<row_filter>& filters) const {
  const auto& row = *resource.row;
  for (const auto& filter : filters) {
    if (filter.inner.empty() || !filter.depends_on_unit() || !is_money_member(row, filter.ref(), money_amount)) continue;
    const auto currency = ordering_fields(row, filter.ref()).front();
    if (std::ranges::any_of(filters, [&](const row_filter& f) { return f.is == comparison::equal && f.is_on(currency); })) continue;
    const auto name = name_at(row, filter.ref());
    return malformed_parameter(
        name, name + ": amounts in different currencies cannot be compared. Add the currency, as in " + name_at(row, currency) + "=EUR.");
  }
  return std::nullopt;
}

result<row_filter> parse_condition(const std::string& name, const field_spec& column, std::string_view text) {
  const auto is = find_operator(name, {column, true, true});
  if (!is) return is.why();
  return filter_from_text(name, column, *is, text);
}

std::string hint_for_field(std::string_view name, const record_type& row) {
  std::vector<std::string> names;
  for (const auto& at : query_fields(row)) names.push_back(name_at(row, at));
  return did_you_mean(name, {names.begin(), names.end()});
}

}  // namespace crema::http
