#include "http/resources/paging.hpp"

#include <algorithm>
#include <array>

#include <crema/calendar.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/queries/row_order.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

constexpr std::uint64_t page_number_max = std::uint64_t{1} << 40;  // page × size stays far from an overflow
constexpr std::size_t cursor_bytes_max = 1000;                     // enough for one position in each of 64 shards
constexpr std::array<std::string_view, 4> paging_names{"page", "size", "sort", "cursor"};
// In the order of the enum `comparison`.
constexpr std::array<std::string_view, 5> comparison_suffixes{"[eq]", "[gt]", "[gte]", "[lt]", "[lte]"};

rejection malformed(std::string name, std::string detail) { return {rejection_kind::malformed, std::move(detail), std::move(name), 0}; }

// Removes a trailing ",asc" or ",desc" from the text, and returns true for descending. Returns nullopt if the text has neither.
std::optional<bool> take_direction(std::string_view& text) {
  const auto comma = text.rfind(',');
  if (comma == std::string_view::npos) return std::nullopt;
  const auto last = trimmed(text.substr(comma + 1));
  const bool descending = equal_ignoring_case(last, "desc");
  if (!descending && !equal_ignoring_case(last, "asc")) return std::nullopt;
  text = text.substr(0, comma);
  return descending;
}

rejection unknown_sort_field(std::string_view name, const record_type& row) {
  std::vector<std::string_view> known{"id", "created"};
  for (const auto& f : row.fields)
    if (!f.hidden && !f.has_parts()) known.push_back(f.name);
  return malformed("sort", "sort: there is no field '" + std::string(name) + "', and a direction is 'asc' or 'desc', as in sort=id,desc." +
                               did_you_mean(name, known));
}

// Parses a value of `sort`, such as "customerId,qty,desc", and appends its keys. Repeated and empty fields are ignored.
std::optional<rejection> add_sort_keys(std::string_view text, const record_type& row, std::vector<sort_key>& keys) {
  const bool descending = take_direction(text).value_or(false);
  while (!text.empty()) {
    const auto name = trimmed(take_part(text, ','));
    if (name.empty()) continue;
    sort_key key{{}, descending};
    if (name != "id") {
      const auto f = std::ranges::find_if(row.fields, [&](const auto& spec) { return !spec.hidden && spec.name == name; });
      if (f != row.fields.end() && f->has_parts())
        return malformed("sort", "sort: '" + std::string(name) + "' is " + (f->kind == field_kind::list ? "an array" : "an object") +
                                     ", which has no order; sort by a field that is a number, a text or a time.");
      if (f != row.fields.end())
        key.field = static_cast<std::size_t>(f - row.fields.begin());
      else if (name == "created")
        key.by_creation = true;
      else
        return unknown_sort_field(name, row);
    }
    if (std::none_of(keys.begin(), keys.end(), [&](const auto& k) { return k.field == key.field; })) keys.push_back(key);
  }
  return std::nullopt;
}

bool ends_an_index(const resource_declaration& resource, std::size_t field) {
  return std::ranges::any_of(resource.finders,
                             [&](const auto& f) { return !f.is_for_constraint && (f.is_index || f.up_to) && f.fields.back() == field; });
}

bool has_ranges(const resource_declaration& resource, std::size_t field) {
  const auto kind = resource.row->fields[field].kind;
  return kind == field_kind::text ? ends_an_index(resource, field) : kind != field_kind::boolean && kind != field_kind::literal;
}

void add_parameters_of(const resource_declaration& resource, const finder_declaration* finder, std::size_t field,
                       std::vector<filter_parameter>& all) {
  const auto& f = resource.row->fields[field];
  const bool is_total = finder != nullptr && finder->sum_of && is_summed(*resource.row, *finder, field);
  if (f.hidden || (f.has_parts() && !is_total)) return;
  const bool is_taken = std::ranges::count(paging_names, f.name) > 0;
  for (std::size_t i = 0; i < (has_ranges(resource, field) ? comparison_suffixes.size() : 1); ++i)
    all.push_back({std::string(f.name).append(i > 0 || is_taken ? comparison_suffixes[i] : ""), field, static_cast<comparison>(i)});
}

// `known` lists the valid parameters that are not filters, such as `page`.
rejection unknown_parameter(const std::string& name, const resource_declaration& resource, const finder_declaration* finder,
                            std::vector<std::string_view> known) {
  std::string plain, ranged;
  const auto add = [](std::string& list, std::string_view one) { list.append(list.empty() ? "" : ", ").append(one); };
  for (const auto one : known) add(plain, one);
  const auto filters = filter_parameters(resource, finder);
  for (const auto& f : filters) {
    if (f.is == comparison::equal && std::ranges::count(known, f.name) == 0) add(plain, f.name);
    if (f.is == comparison::less) add(ranged, resource.row->fields[f.field].name);
    known.emplace_back(f.name);
  }
  return malformed(visible(name), "There is no parameter '" + visible(name) + "'." + did_you_mean(name, known) + " This list takes " +
                                      plain + "." +
                                      (ranged.empty() ? "" : " For a range, add [gt], [gte], [lt] or [lte] to " + ranged + "."));
}

std::optional<filter_parameter> find_filter(const std::string& name, const resource_declaration& resource,
                                            const finder_declaration* finder) {
  const auto& fields = resource.row->fields;
  std::vector<filter_parameter> candidates;
  for (std::size_t at = 0; at < fields.size(); ++at)
    if (name.starts_with(fields[at].name)) add_parameters_of(resource, finder, at, candidates);
  const auto meant = std::ranges::find(candidates, name, &filter_parameter::name);
  return meant == candidates.end() ? std::nullopt : std::optional(std::move(*meant));
}

// Turns a comparison with a date into comparisons with the start and the end of that day in `time_zone`.
void add_day_filter(const filter_parameter& p, std::int64_t yyyymmdd, const std::string& time_zone, std::vector<row_filter>& filters) {
  const calendar_date date{static_cast<std::int32_t>(yyyymmdd)};
  const auto begin_ms = to_instant(date, {}, time_zone).ms, end_ms = to_instant(date, std::chrono::hours(24), time_zone).ms;
  if (p.is != comparison::less && p.is != comparison::at_most)
    filters.push_back({p.field, comparison::at_least, owned_scalar(p.is == comparison::greater ? end_ms : begin_ms)});
  if (p.is != comparison::greater && p.is != comparison::at_least)
    filters.push_back({p.field, comparison::less, owned_scalar(p.is == comparison::less ? begin_ms : end_ms)});
}

std::optional<rejection> add_filter(const filter_parameter& p, std::string_view text, const record_type& row,
                                    const time_zone_source& time_zone, std::vector<row_filter>& filters) {
  const auto& f = row.fields[p.field];
  const bool is_day = f.kind == field_kind::time && text.size() == 10 && text[4] == '-';  // digits alone are milliseconds
  auto read_as = operand_field(f);
  read_as.name = f.name;
  if (is_day) read_as.kind = field_kind::date;
  const auto operand = from_text(read_as, text);
  if (!operand) return malformed(p.name, operand.why().detail);
  if (is_day)
    add_day_filter(p, std::get<std::int64_t>(*operand), time_zone(), filters);
  else
    filters.push_back({p.field, p.is, owned_scalar(*operand)});
  return std::nullopt;
}

// FNV-1a. Detects mistakes; need not resist attacks.
std::uint64_t cursor_hash(std::string_view bytes, std::uint64_t hash = 0xcbf29ce484222325) {
  for (const char c : bytes) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3;
  return hash;
}

// A cursor stores an enum value by its index, so the hash includes the enum's literals. If they change, old cursors are rejected.
std::uint64_t hash_of_order(const std::vector<sort_key>& sort, const resource_declaration& resource) {
  auto hash = cursor_hash(resource.collection);
  for (const auto& key : sort) {
    hash = cursor_hash(key.field ? resource.row->fields[*key.field].name : key.by_creation ? "created" : "id", hash);
    hash = cursor_hash(key.descending ? "-" : "+", hash);
    if (key.field)
      for (const auto literal : resource.row->fields[*key.field].literals) hash = cursor_hash(literal, hash);
  }
  return hash;
}

std::optional<page_cursor> decode_cursor(std::string_view text, const paging& p) try {
  std::string bytes;
  for (std::size_t at = 0; at + 1 < text.size(); at += 2) bytes += static_cast<char>(hex_digit(text[at]) * 16 + hex_digit(text[at + 1]));
  wire::reader in(bytes);
  page_cursor read{in.varint(), in.byte() != 0, read_positions(in), static_cast<std::uint32_t>(in.varint())};
  if (read.number > page_number_max || p.encode(read) != text) return std::nullopt;
  return read;
} catch (const decode_error&) { return std::nullopt; }

std::optional<rejection> choose_page(const uri& target, std::uint32_t size_max, paging& p) {
  if (const auto* text = target.parameter("size")) {
    const auto size = parse_number(*text);
    if (!size || *size == 0) return malformed("size", "size: a number from 1 to " + std::to_string(size_max) + " is expected.");
    p.size = static_cast<std::uint32_t>(std::min<std::uint64_t>(*size, size_max));
  }
  if (const auto* text = target.parameter("page")) {
    const auto number = parse_number(*text);
    if (!number || *number > page_number_max) return malformed("page", "page: a page number is expected; the first page is 0.");
    p.number = *number;
  }
  if (const auto* text = target.parameter("cursor")) {
    if (target.parameter("page") != nullptr)
      return malformed("page", "page: 'page' and 'cursor' cannot be combined, because the cursor already selects a page.");
    p.cursor = decode_cursor(*text, p);
    if (!p.cursor) return cursor_mismatch();
    p.number = p.cursor->number;
  }
  return std::nullopt;
}

}  // namespace

std::string_view take_part(std::string_view& rest, char separator) {
  const auto part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

page_request paging::to_request() const {
  page_request wanted{.offset = cursor ? 0 : number * size, .limit = size, .sort = sort, .filters = filters};
  if (!cursor) return wanted;
  wanted.after = cursor->from;
  if (cursor->backwards) wanted.sort = row_order(sort).reversed().keys();
  if (cursor->rows_max > 0) wanted.limit = std::min(size, cursor->rows_max);
  return wanted;
}

std::string paging::encode(const page_cursor& to) const {
  std::string bytes;
  wire::put_varint(bytes, to.number);
  bytes += static_cast<char>(to.backwards);
  put_positions(bytes, to.from);
  wire::put_varint(bytes, to.rows_max);
  wire::put_fixed64(bytes, cursor_hash(bytes, list_hash));
  return bytes.size() > cursor_bytes_max ? std::string() : to_hex(bytes);
}

result<paging> parse_paging(const uri& target, const resource_declaration& resource, const finder_declaration* finder,
                            std::uint32_t size_default, std::uint32_t size_max, const time_zone_source& time_zone) {
  const bool is_sum = finder != nullptr && finder->sum_of;
  paging p{.size = size_default, .has_cursors = !is_sum};
  std::vector<std::string_view> others(paging_names.begin(), paging_names.end() - (is_sum ? 1 : 0));
  if (finder != nullptr)
    for (auto i = first_parameter(*finder); i < finder->fields.size(); ++i) others.push_back(finder->parameter(*resource.row, i).name);
  for (const auto& [name, text] : target.parameters) {
    if (name.empty() && text.empty()) continue;  // an empty parameter, as in "?" or "&&"
    std::optional<rejection> why;
    if (name == "sort") {
      why = add_sort_keys(text, *resource.row, p.sort);
    } else if (target.parameter(name) != &text) {
      why = malformed(name, name + ": this parameter is repeated; give it once.");
    } else if (std::ranges::count(others, name) == 0) {
      const auto filter = find_filter(name, resource, finder);
      if (!filter) return unknown_parameter(name, resource, finder, others);
      why = add_filter(*filter, text, *resource.row, time_zone, p.filters);
    }
    if (why) return std::move(*why);
    // Addition makes the hash independent of the order of the parameters.
    if (std::ranges::count(paging_names, name) == 0) p.list_hash += cursor_hash(text, cursor_hash(name));
  }
  if (p.sort.empty() && !is_sum) {
    p.newest_page_first = finder != nullptr && finder->plain_array;
    if (p.newest_page_first)
      p.sort = {{.field = {}, .descending = true, .by_creation = true}};
    else if (finder != nullptr && finder->up_to)
      p.sort = {{finder->fields.back(), false}};
    else
      p.sort = order_of_range(resource, p.filters);
  }
  p.list_hash += hash_of_order(p.sort, resource);
  if (auto why = choose_page(target, size_max, p)) return std::move(*why);
  return p;
}

std::vector<filter_parameter> filter_parameters(const resource_declaration& resource, const finder_declaration* finder) {
  std::vector<filter_parameter> all;
  for (std::size_t at = 0; at < resource.row->fields.size(); ++at) add_parameters_of(resource, finder, at, all);
  return all;
}

std::vector<sort_key> order_of_range(const resource_declaration& resource, const std::vector<row_filter>& filters) {
  for (const auto& index : resource.finders)
    for (const auto& f : filters)
      if (!index.is_for_constraint && (index.is_index || index.up_to) && f.field == index.fields.back() && f.is != comparison::equal)
        return {{f.field, false}};
  return {};
}

}  // namespace crema::http
