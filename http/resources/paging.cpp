#include "http/resources/paging.hpp"

#include <algorithm>

#include "core/base/text/text.hpp"
#include "core/queries/row_order.hpp"
#include "core/reads/declared_sums.hpp"
#include "http/message/problem.hpp"
#include "http/resources/totals_request.hpp"

namespace crema::http {

namespace {

constexpr std::uint64_t page_number_max = std::uint64_t{1} << 40;  // page × size stays far from an overflow
constexpr std::size_t cursor_bytes_max = 1000;                     // enough for one position in each of 64 shards

rejection unknown_sort_field(std::string_view name, const record_type& row) {
  auto hint = hint_for_field(name, row);
  if (hint.empty()) hint = did_you_mean(name, {"created"});
  return malformed_parameter("sort", "sort: there is no field '" + std::string(name) +
                                         "', and a direction is 'asc' or 'desc', as in sort=id,desc. Repeat sort for each direction." +
                                         hint);
}

// Appends the keys that sort by this value, unless the list is already sorted by them.
void add_keys_of(const record_type& row, const field_ref& at, bool descending, std::vector<sort_key>& keys) {
  for (auto& part : ordering_fields(row, at))
    if (std::ranges::none_of(keys, [&](const sort_key& k) { return k.is_by(part); }))
      keys.push_back({part.field, descending, false, std::move(part.inner)});
}

// Parses a value of `sort`, such as "customerId,qty,desc", and appends its keys. Repeated and empty fields are ignored.
std::optional<rejection> add_sort_keys(std::string_view text, const record_type& row, std::vector<sort_key>& keys) {
  const bool descending = take_direction(text).value_or(false);
  while (!text.empty()) {
    const auto name = trimmed(take_part(text, ','));
    if (name.empty()) continue;
    const auto at = find_query_field(row, name);
    if (!at && name != "created") return unknown_sort_field(name, row);
    if (!at || at->field == id_field) {
      if (std::ranges::all_of(keys, [](const sort_key& k) { return k.field.has_value(); })) keys.push_back({{}, descending, !at});
      continue;
    }
    const bool is_in_array = is_repeated(row, *at);
    if (const auto& f = spec_at(row, *at); is_in_array || (f.has_parts() && !f.is_money))
      return malformed_parameter("sort", "sort: '" + std::string(name) + "' is " + (is_in_array ? "an array or inside one" : "an object") +
                                             ", which has no order; sort by a field that is a number, money, a text or a time.");
    add_keys_of(row, *at, descending, keys);
  }
  return std::nullopt;
}

// Returns an ascending order by the first indexed field that has a range filter, so that the index can serve the query. Returns an empty
// list if there is no such field.
std::vector<sort_key> order_of_range(const resource_declaration& resource, const std::vector<row_filter>& filters) {
  std::vector<sort_key> keys;
  for (const auto& index : resource.finders)
    for (const auto& f : filters)
      if (keys.empty() && !index.is_for_constraint && (index.is_index || index.up_to) && is_range(f.is) &&
          f.is_on(field_of(index, index.fields.size() - 1)))
        add_keys_of(*resource.row, f.ref(), false, keys);
  return keys;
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
    const field_ref at{key.field.value_or(id_field), key.inner};
    hash = cursor_hash(key.by_creation ? "created" : name_at(*resource.row, at), hash);
    hash = cursor_hash(key.descending ? "-" : "+", hash);
    for (const auto literal : spec_at(*resource.row, at).literals) hash = cursor_hash(literal, hash);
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

}  // namespace

std::optional<bool> take_direction(std::string_view& text) {
  const auto comma = text.rfind(',');
  if (comma == std::string_view::npos) return std::nullopt;
  const auto last = trimmed(text.substr(comma + 1));
  const bool descending = equal_ignoring_case(last, "desc");
  if (!descending && !equal_ignoring_case(last, "asc")) return std::nullopt;
  text = text.substr(0, comma);
  return descending;
}

std::optional<rejection> reject_repeated_parameter(const uri& target) {
  for (const auto& [name, text] : target.parameters)
    if (!name.empty() && name != "sort" && target.parameter(name) != &text)
      return malformed_parameter(visible(name), visible(name) + ": this parameter is repeated; give it once.");
  return std::nullopt;
}

rejection page_too_large() {
  return rejection::invalid("size", "size: this page would exceed " + std::to_string(page_bytes_max >> 20U) +
                                        " MiB, and no cursor can continue it. Ask for a smaller size.");
}

std::optional<rejection> choose_page(const uri& target, std::uint32_t size_max, paging& p) {
  if (const auto* text = target.parameter("size")) {
    const auto size = parse_number(*text);
    if (!size || *size == 0) return malformed_parameter("size", "size: a number from 1 to " + std::to_string(size_max) + " is expected.");
    p.size = static_cast<std::uint32_t>(std::min<std::uint64_t>(*size, size_max));
  }
  if (const auto* text = target.parameter("page")) {
    const auto number = parse_number(*text);
    if (!number || *number > page_number_max) return malformed_parameter("page", "page: a page number is expected; the first page is 0.");
    p.number = *number;
  }
  if (const auto* text = target.parameter("cursor")) {
    if (target.parameter("page") != nullptr)
      return malformed_parameter("page", "page: 'page' and 'cursor' cannot be combined, because the cursor already selects a page.");
    p.cursor = decode_cursor(*text, p);
    if (!p.cursor) return cursor_mismatch();
    p.number = p.cursor->number;
  }
  return std::nullopt;
}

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
  if (auto why = reject_repeated_parameter(target)) return std::move(*why);
  filter_parser filters{resource, finder, list_parameters, time_zone};
  auto& others = filters.reserved;
  if (is_sum) {
    std::erase_if(others, [](std::string_view name) { return name == "cursor" || name == "expand"; });
    p.sums.by = grouping_of(*resource.row, *finder);
  }
  if (finder != nullptr)
    for (auto i = first_parameter(*finder); i < finder->fields.size(); ++i) others.push_back(finder->parameter(*resource.row, i).name);
  for (const auto& [name, text] : target.parameters) {
    if (name.empty() && text.empty()) continue;  // an empty parameter, as in "?" or "&&"
    std::optional<rejection> why;
    if (name == "sort")
      why = add_sort_keys(text, *resource.row, p.sort);
    else if (is_sum && names_total(name))
      why = add_condition_on_total(name, text, *resource.row, p.sums);
    else if (std::ranges::count(others, name) == 0)
      why = filters.add(name, text, p.filters);
    if (why) return std::move(*why);
    // Addition makes the hash independent of the order of the parameters.
    if (std::ranges::count(list_parameters, name) == 0) p.list_hash += cursor_hash(text, cursor_hash(name));
  }
  if (auto why = filters.check(p.filters)) return std::move(*why);
  for (const auto& key : is_sum ? p.sort : std::vector<sort_key>())
    if (key.field && !is_in_sum(*resource.row, *finder, *key.field))
      return malformed_parameter("sort", "sort: the sums have no value for '" + std::string(resource.row->fields[*key.field].name) + "'.");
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

}  // namespace crema::http
