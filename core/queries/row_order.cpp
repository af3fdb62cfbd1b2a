#include "core/queries/row_order.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>

#include "core/queries/group_table.hpp"
#include "core/values/memory_bytes.hpp"

namespace crema {

namespace {

scalar sort_value(const stored_row& r, const sort_key& key, std::size_t /*i*/) {
  if (!key.field) return r.created.ms;
  const auto* f = &r.row.type().fields[*key.field];
  if (key.inner.empty()) return f->get(r.row.data());
  for (const auto at : key.inner) f = &f->parts[at];
  return in_sort_order(*f, scalar_at(r.row, *key.field, key.inner));
}
scalar sort_value(const page_position& at, const sort_key& /*key*/, std::size_t i) { return at.values[i].view(); }

std::pair<std::uint64_t, bool> sort_number(const stored_row& r) { return {r.id, false}; }
std::pair<std::uint64_t, bool> sort_number(const page_position& at) { return {at.id, true}; }

bool precedes(const auto& a, const auto& b, const std::vector<sort_key>& keys) {
  for (std::size_t i = 0; i + 1 < keys.size(); ++i)
    if (const auto x = sort_value(a, keys[i], i), y = sort_value(b, keys[i], i); x != y) return keys[i].descending ? y < x : x < y;
  return keys.back().descending ? sort_number(b) < sort_number(a) : sort_number(a) < sort_number(b);
}

constexpr std::uint64_t with_ordered_sign(std::int64_t n) { return static_cast<std::uint64_t>(n) ^ 1ULL << 63U; }

std::uint64_t abbreviated(const scalar& s) {
  if (const auto* const n = std::get_if<std::int64_t>(&s)) return with_ordered_sign(*n);
  if (const auto* const d = std::get_if<decimal>(&s)) return with_ordered_sign(d->whole);
  const auto* const text = std::get_if<std::string_view>(&s);
  std::uint64_t first_bytes = 0;
  for (std::size_t i = 0; text != nullptr && i < sizeof first_bytes; ++i)
    first_bytes = first_bytes << 8U | (i < text->size() ? static_cast<unsigned char>((*text)[i]) : 0U);
  return first_bytes;
}

void append_big_endian(std::uint64_t n, bool inverted, wire::writer& out) {
  if (inverted) n = ~n;
  if (std::endian::native == std::endian::little) n = __builtin_bswap64(n);
  std::memcpy(out.extend(sizeof n), &n, sizeof n);
}

// No encoding is a prefix of another one, so further values can follow, and inverted bytes sort in the opposite order.
void append_ordered(const scalar& s, bool inverted, wire::writer& out) {
  const auto put = [&](auto byte) { out.byte(inverted ? ~static_cast<unsigned>(byte) : static_cast<unsigned>(byte)); };
  put(s.index());
  if (const auto* const n = std::get_if<std::int64_t>(&s)) {
    append_big_endian(with_ordered_sign(*n), inverted, out);
  } else if (const auto* const d = std::get_if<decimal>(&s)) {
    append_big_endian(with_ordered_sign(d->whole), inverted, out);
    append_big_endian(d->millionths, inverted, out);
  } else if (const auto* const yes = std::get_if<bool>(&s)) {
    put(*yes);
  } else if (const auto* const text = std::get_if<std::string_view>(&s)) {
    for (const char c : *text) {
      put(c);
      if (c == '\0') put(1);
    }
    put(0);
    put(0);
  }
}

page_position position_beside(const stored_row& row, const std::vector<sort_key>& keys, bool is_above) {
  page_position at{is_above ? row.id : row.id - 1};
  for (std::size_t i = 0; i + 1 < keys.size(); ++i) at.values.emplace_back(sort_value(row, keys[i], i));
  return at;
}

bool is_value_of(const record_type& row, const field_ref& at, const scalar& s) {
  if (s == scalar()) return may_be_null(row, at);
  const auto& f = spec_at(row, at);
  if (f.kind == field_kind::text) return std::holds_alternative<std::string_view>(s);
  if (f.kind == field_kind::decimal) return std::holds_alternative<decimal>(s);
  if (f.kind == field_kind::boolean) return std::holds_alternative<bool>(s);
  return std::holds_alternative<std::int64_t>(s);
}

}  // namespace

row_order::row_order(const std::vector<sort_key>& sort) {
  keys_.reserve(sort.size() + 2);
  for (const auto& key : sort)
    if (keys_.empty() || keys_.back().field) keys_.push_back(key);
  if (keys_.empty()) keys_.push_back({{}, false, true});
  if (keys_.back().field || keys_.back().by_creation) keys_.push_back({{}, keys_.back().descending});
}

row_order row_order::reversed() const {
  auto other = *this;
  for (auto& key : other.keys_) key.descending = !key.descending;
  return other;
}

page_position row_order::before(const stored_row& row) const { return position_beside(row, keys_, keys_.back().descending); }
page_position row_order::behind(const stored_row& row) const { return position_beside(row, keys_, !keys_.back().descending); }

bool row_order::fits(const page_position& at, const record_type& row) const {
  if (at.values.size() + 1 != keys_.size()) return false;
  for (std::size_t i = 0; i < at.values.size(); ++i) {
    const auto s = at.values[i].view();
    const auto& key = keys_[i];
    if (key.field ? !is_value_of(row, {*key.field, key.inner}, s) : !std::holds_alternative<std::int64_t>(s)) return false;
  }
  return true;
}

bool row_order::operator()(const stored_row& a, const stored_row& b) const { return precedes(a, b, keys_); }
bool row_order::operator()(const page_position& a, const page_position& b) const { return precedes(a, b, keys_); }
bool row_order::operator()(const page_position& a, const stored_row& b) const { return precedes(a, b, keys_); }

[[gnu::flatten]] void row_order::append_key(const stored_row& row, wire::writer& out) const {
  for (std::size_t i = 0; i + 1 < keys_.size(); ++i) append_ordered(sort_value(row, keys_[i], i), keys_[i].descending, out);
  append_big_endian(row.id, keys_.back().descending, out);
}

[[gnu::flatten]] std::uint64_t row_order::abbreviation_of(const stored_row& row) const {
  const auto ascending = keys_.size() == 1 ? row.id : abbreviated(sort_value(row, keys_.front(), 0));
  return keys_.front().descending ? ~ascending : ascending;
}

void row_order::set_bounds(page& found, const page_request& request) const {
  found.begin = found.rows.empty() ? request.after : std::vector{before(found.rows.front())};
  found.end = found.rows.empty() ? request.after : std::vector{behind(found.rows.back())};
  if (!found.stopped_at) return;
  found.end = {keys_.size() == 1 ? page_position{found.stopped_at->id} : *found.stopped_at};
}

row_order order_in_shard(const page_request& request) {
  const row_order order(request.sort);
  return order.is_by_creation() && !request.after.empty() && request.after.front().values.empty() ? order.by_id() : order;
}

bool page_budget::add(const stored_row& row) {
  used_ += memory_bytes_of(row.row);
  return !is_spent();
}

std::vector<partial_group> groups_of(const record_type& row, const std::vector<stored_row>& rows, const page_request& request) {
  group_table table(row, request.totals.value(), request.filters);
  for (const auto& r : rows) table.add(r.id, r.row.data());
  return std::move(table).take();
}

page select_page(std::vector<stored_row> rows, const page_request& request) {
  page found{{}, rows.size()};
  if (request.totals) {
    if (!rows.empty()) found.groups = groups_of(rows.front().row.type(), rows, request);
    return found;
  }
  const auto order = order_in_shard(request);
  if (!request.after.empty()) std::erase_if(rows, [&](const stored_row& r) { return !order(request.after.front(), r); });
  std::sort(rows.begin(), rows.end(), std::cref(order));
  page_budget budget(request);
  for (auto i = request.offset; i < rows.size() && found.rows.size() < request.limit && !budget.is_spent(); ++i)
    budget.add(found.rows.emplace_back(std::move(rows[i])));
  found.has_more = rows.size() > request.offset + found.rows.size();
  found.is_cut = found.has_more && found.rows.size() < request.limit;
  order.set_bounds(found, request);
  return found;
}

rejection cursor_mismatch() {
  return {rejection_kind::malformed,
          "cursor: this cursor does not belong to this list. Follow a link without changing it, or leave cursor out to begin at the first "
          "page.",
          "cursor", 0};
}

rejection offset_too_high(std::uint64_t sort_rows_max) {
  return rejection::invalid("page", "page: no index serves this list, so a page number can skip at most " + std::to_string(sort_rows_max) +
                                        " rows. Follow the link 'next', or narrow the filters.");
}

// The first byte is the variant index.
void put_scalar(wire::writer& out, const scalar& s) {
  out.byte(s.index());
  if (const auto* n = std::get_if<std::int64_t>(&s)) out.varint(wire::zigzag(*n));
  if (const auto* d = std::get_if<decimal>(&s)) {
    out.varint(wire::zigzag(d->whole));
    out.varint(d->millionths);
  }
  if (const auto* yes = std::get_if<bool>(&s)) out.byte(*yes);
  if (const auto* text = std::get_if<std::string_view>(&s)) out.bytes(*text);
}

void put_scalar(std::string& out, const scalar& s) {
  wire::writer one;
  put_scalar(one, s);
  out.append(one.view());
}

scalar read_scalar(wire::reader& in) {
  switch (in.byte()) {
    case 0: return {};
    case 1: return wire::unzigzag(in.varint());
    case 2: {
      const auto whole = wire::unzigzag(in.varint());
      return decimal(whole, static_cast<std::uint32_t>(in.varint()));
    }
    case 3: return in.varint() != 0;
    case 4: return in.bytes();
    default: throw decode_error("a query has a value of an unknown kind");
  }
}

void put_positions(std::string& out, const std::vector<page_position>& positions) {
  wire::put_varint(out, positions.size());
  for (const auto& at : positions) {
    wire::put_varint(out, at.id);
    wire::put_varint(out, at.values.size());
    for (const auto& v : at.values) put_scalar(out, v.view());
  }
}

std::vector<page_position> read_positions(wire::reader& in) {
  std::vector<page_position> positions;
  for (auto left = in.varint(); left > 0; --left) {
    positions.push_back({in.varint()});
    for (auto values = in.varint(); values > 0; --values) positions.back().values.emplace_back(read_scalar(in));
  }
  return positions;
}

}  // namespace crema
