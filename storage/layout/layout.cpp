#include "storage/layout/layout.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <stdexcept>

#include "core/base/text/case_folding.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/implicit_entry.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// The first byte of an index key, which determines the layout of the rest. FROZEN.
constexpr char index_by_text = 1;    // text, 0, [hash], owner, further values, id
constexpr char index_by_number = 3;  // mark, [8 bytes, or 12 for a decimal], owner, further values, id
constexpr char index_by_range = 4;   // owner, values, id

// In an index key, a value that is not a text begins with one of these bytes. FROZEN.
constexpr char index_null = 0;
constexpr char index_present = 1;
constexpr char index_decimal = 2;

template <class Int>
void write_big_endian(char* to, Int v) {
#pragma GCC unroll 8
  for (std::size_t i = 0; i < sizeof(Int); ++i) to[i] = static_cast<char>(v >> (8U * (sizeof(Int) - 1 - i)));
}

// Concatenates the numbers in big-endian order, each with the width of its type.
template <class... Int>
std::string key_from(Int... numbers) {
  char key[(sizeof(Int) + ...)];
  char* to = key;
  const auto append = [&to](auto number) {
    write_big_endian(to, number);
    to += sizeof number;
  };
  (append(numbers), ...);
  return {key, sizeof key};
}

template <class Int>
void put_big_endian(wire::writer& out, Int v) {
  write_big_endian(out.extend(sizeof(Int)), v);
}

template <class Int = std::uint64_t>
Int read_big_endian(std::string_view bytes) {
  std::uint64_t v = 0;
  for (const auto b : bytes) v = v << 8U | static_cast<std::uint8_t>(b);
  return static_cast<Int>(v);
}

char mark_of(const scalar& present) { return std::holds_alternative<decimal>(present) ? index_decimal : index_present; }

void put_index_value(wire::writer& out, const scalar& s) {
  if (const auto* text = std::get_if<std::string_view>(&s)) {
    out.raw(text->substr(0, index_text_max));
    out.byte(0);  // input validation rejects NUL in texts, so this terminator sorts "ab" before "abc"
    if (text->size() >= index_text_max) put_big_endian(out, checksum(*text, 0));
    return;
  }
  out.byte(std::holds_alternative<std::monostate>(s) ? index_null : mark_of(s));
  const auto* const b = std::get_if<bool>(&s);
  out.raw(ordered_key(b != nullptr ? std::int64_t{*b} : s));
}

constexpr std::size_t owner_length = 5;

void put_owner(wire::writer& out, const index_owner& o) {
  char* const to = out.extend(owner_length);
  to[0] = o.kind;
  write_big_endian(to + 1, to_number(o.collection));
  write_big_endian(to + 3, to_number(o.finder));
}

// Writes the values of an index key. The first value comes before the id of the index, so the entries of all indexes for one value, such as
// one customer, share a page. A transaction then touches one page of this table instead of one page for each index.
template <class ValueAt>
void put_index_values(wire::writer& out, const resource_declaration& resource, const finder_declaration& finder, std::size_t count,
                      ValueAt value_at) {
  const index_owner owner{resource.id.view ? 'v' : 's', resource.id.id, finder.id};
  const bool range = finder.up_to;
  if (range) {
    out.byte(index_by_range);
    put_owner(out, owner);
  }
  for (std::size_t i = 0; i < count; ++i) {
    scalar s = value_at(i);
    std::string folded;
    if (const auto* const text = finder.ignores_case ? std::get_if<std::string_view>(&s) : nullptr)
      s = std::string_view(folded = case_folded(*text));
    // A literal (an enum value) is indexed by its permanent stored id. The exception is a field that is searched with an upper bound: there
    // the order matters, so the literal's position in its enum is used. If those positions change, the index is rebuilt.
    if (const auto* const position = std::get_if<std::int64_t>(&s); position != nullptr && !(range && i + 1 == finder.fields.size()))
      if (const auto& f = finder.parameter(*resource.row, i); f.kind == field_kind::literal)
        s = std::int64_t{to_number(stored_id_of(f, *position))};
    if (finder.is_declared_index() && i < finder.inner.size() && !finder.inner[i].empty())
      s = in_sort_order(finder.parameter(*resource.row, i), s);
    if (i == 0 && !range) out.byte(std::holds_alternative<std::string_view>(s) ? index_by_text : index_by_number);
    // In an index that was declared with index(), a text in the last field is preceded by a "not null" byte. Otherwise null and the empty
    // text would have the same bytes.
    if (finder.is_index && i + 1 == finder.fields.size() && std::holds_alternative<std::string_view>(s)) out.byte(index_present);
    put_index_value(out, s);
    if (i == 0 && !range) put_owner(out, owner);
  }
}

// The size of a text in an index key, including its terminator and hash. `cut` is the number of the text's bytes that are stored.
constexpr std::size_t text_length(std::size_t cut) noexcept { return cut + 1 + (cut == index_text_max ? 8 : 0); }

// The size of the first value of an index key, which follows the key's first byte.
std::size_t first_value_length(std::string_view key) {
  if (key.front() == index_by_range) return 0;
  if (key.front() == index_by_number) {
    if (key.size() < 2 || key[1] == index_null) return 1;
    return key[1] == index_decimal ? 13 : 9;
  }
  const auto end = key.find('\0', 1);
  if (key.front() != index_by_text || end == std::string_view::npos) throw decode_error("an index key is of an unknown kind");
  return text_length(end - 1);
}

// Flags in the low bits of a row's first varint, below the row's version. They say which header fields follow. FROZEN.
constexpr unsigned row_has_sequence = 1, row_has_creation_time = 2, row_has_versions = 4, row_flag_bits = 3;
constexpr unsigned type_version_bits = 16;  // the higher bits hold the context's version minus 1

// Reads the row's header, up to its fields. Returns the version of the row's type.
std::uint16_t read_row_header(wire::reader& in, row_header& header) {
  const auto first = in.varint();
  header.version = first >> row_flag_bits;
  if ((first & row_has_sequence) != 0) header.sequence = in.fixed64();
  if ((first & row_has_creation_time) != 0) header.created.ms = wire::unzigzag(in.varint());
  const auto versions = (first & row_has_versions) != 0 ? in.varint() : 1;
  header.context_version = static_cast<std::uint32_t>(versions >> type_version_bits) + 1;
  return static_cast<std::uint16_t>(versions);
}

constexpr std::string_view leaders_prefix = "leader/";

std::string meta_key(std::string_view name, std::uint64_t n) { return std::string(name) + "/" + std::to_string(n); }
std::string meta_key(std::string_view name, stored_id id) { return meta_key(name, to_number(id)); }

std::uint16_t id_of_queue(outbox_queue l, const type_catalog& types) { return to_number(types.contexts.at(l.context)); }

}  // namespace

std::string number_key(std::uint64_t n) { return key_from(n); }
std::string collection_prefix(collection_id c) { return key_from(to_number(c.id)); }
std::string row_key(collection_id c, std::uint64_t id) { return key_from(to_number(c.id), id); }
std::string queue_prefix(outbox_queue l, const type_catalog& types) { return key_from(id_of_queue(l, types), l.partition); }

std::unique_ptr<cursor> open_queue(const snapshot& s, const std::string& prefix) {
  auto at = s.open(table::outbox);
  at->stop_at(after_prefix(prefix));
  return at;
}
std::string outbox_key(const outbox_ref& r, const type_catalog& types) {
  return key_from(id_of_queue(r.where, types), r.where.partition, r.id.sequence, r.id.index);
}
std::string timer_key(std::int64_t due_ms, message_id id) { return key_from(static_cast<std::uint64_t>(due_ms), id.sequence, id.index); }

outbox_ref parse_outbox_key(std::string_view key, const type_catalog& types) {
  if (key >= first_open_key) return parse_open_key(key, types);
  if (key.size() != 16) throw decode_error("an outbox key is not 16 bytes long");
  return {{index_of_context(types, read_big_endian(key.substr(0, 2))), read_big_endian<std::uint16_t>(key.substr(2, 2))},
          {read_big_endian(key.substr(4, 8)), read_big_endian<std::uint32_t>(key.substr(12, 4))}};
}

stored_id collection_of_row(std::string_view key) { return static_cast<stored_id>(read_big_endian(key.substr(0, 2)) & 0x7FFFU); }

std::uint64_t tail_number(std::string_view key) {
  if (key.size() < 8) throw decode_error("a stored key is damaged: it is too short to end with a number");
  std::uint64_t n = 0;
  std::memcpy(&n, key.data() + key.size() - sizeof n, sizeof n);
  return std::endian::native == std::endian::big ? n : __builtin_bswap64(n);
}

void encode_row(const row_header& header, const value& row, wire::writer& out) {
  const auto versions = std::uint64_t{header.context_version - 1} << type_version_bits | row.type().version;
  const auto flags = (header.sequence != 0 ? row_has_sequence : 0U) | (header.created.ms != 0 ? row_has_creation_time : 0U) |
                     (versions != 1 ? row_has_versions : 0U);
  out.varint(header.version << row_flag_bits | flags);
  if ((flags & row_has_sequence) != 0) out.fixed64(header.sequence);
  if ((flags & row_has_creation_time) != 0) out.varint(wire::zigzag(header.created.ms));
  if ((flags & row_has_versions) != 0) out.varint(versions);
  encode_fields(row.type(), row.data(), out);
}

std::string encode_row(const row_header& header, const value& row) {
  wire::writer out;
  encode_row(header, row, out);
  return out.str();
}

row_header decode_row_header(std::string_view bytes) {
  wire::reader in(bytes);
  row_header header;
  read_row_header(in, header);
  return header;
}

stored_row decode_row(const record_type& type, std::uint64_t id, std::string_view bytes, newer_data newer) {
  wire::reader in(bytes);
  row_header header;
  const auto type_version = read_row_header(in, header);
  return {id, header.version, decode_fields(type, type_version, in.rest(), newer), header.created};
}

[[gnu::flatten]] row_header decode_part_of_row(const record_type& type, std::string_view bytes, std::span<const field_spec* const> wanted,
                                               void* object) {
  wire::reader in(bytes);
  row_header header;
  const auto type_version = read_row_header(in, header);
  decode_some_fields(type, type_version, in.rest(), wanted, object);
  return header;
}

std::optional<stored_row> read_row(const snapshot& s, const record_type& type, collection_id from, std::uint64_t id) {
  const auto bytes = s.get(table_of(from), row_key(from, id));
  if (!bytes) return std::nullopt;
  return decode_row(type, id, *bytes);
}

std::string index_prefix(const resource_declaration& resource, std::size_t finder, const std::vector<scalar>& arguments) {
  wire::writer k;
  put_index_values(k, resource, resource.finders[finder], arguments.size(), [&](std::size_t i) { return arguments[i]; });
  return k.str();
}

index_owner owner_of(std::string_view index_key) {
  if (index_key.empty()) throw decode_error("an index key is empty");
  const auto at = 1 + first_value_length(index_key);
  if (index_key.size() < at + owner_length) throw decode_error("an index key is too short");
  const auto bytes = index_key.substr(at, owner_length);
  return {bytes[0], read_big_endian<stored_id>(bytes.substr(1, 2)), read_big_endian<stored_id>(bytes.substr(3, 2))};
}

std::string_view index_group(std::string_view key) noexcept {
  if (!key.starts_with(index_groups_begin())) return {};
  const auto end = key.find('\0', 1);
  if (end == std::string_view::npos) return {};
  const auto length = 1 + text_length(end - 1) + owner_length;
  return key.size() < length ? std::string_view() : key.substr(0, length);
}

std::string_view index_groups_begin() noexcept { return {&index_by_text, 1}; }

std::string present_mark(const scalar& s) {
  return std::holds_alternative<std::string_view>(s) ? std::string() : std::string(1, mark_of(s));
}

bool has_index_key(const resource_declaration& resource, std::size_t finder, const value& row) {
  const auto& f = resource.finders[finder];
  return row && !f.sum_of && (f.among.empty() || f.finds(resource.row->fields[f.fields.front()].get(row.data())));
}

void put_index_key(wire::writer& out, const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row) {
  const auto& f = resource.finders[finder];
  put_index_values(out, resource, f, f.fields.size(), [&](std::size_t i) {
    const bool is_member = i < f.inner.size() && !f.inner[i].empty();
    return is_member ? scalar_at(row, f.fields[i], f.inner[i]) : resource.row->fields[f.fields[i]].get(row.data());
  });
  put_big_endian(out, id);
}

std::vector<std::string> inner_index_keys(const resource_declaration& resource, std::size_t finder, std::uint64_t id, const value& row) {
  std::vector<std::string> keys;
  if (!row) return keys;
  for (const auto& arguments : resource.finders[finder].arguments_of(row))
    keys.push_back(index_prefix(resource, finder, arguments) + number_key(id));
  std::ranges::sort(keys);
  return keys;
}

std::vector<std::string> index_keys(const resource_declaration& resource, std::uint64_t id, const value& row) {
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < resource.finders.size(); ++i) {
    if (resource.finders[i].has_nested_path(*resource.row)) {
      std::ranges::move(inner_index_keys(resource, i, id, row), std::back_inserter(keys));
      continue;
    }
    if (!has_index_key(resource, i, row) || has_implicit_entry(resource.finders[i], id, row)) continue;
    wire::writer key;
    put_index_key(key, resource, i, id, row);
    keys.push_back(key.str());
  }
  return keys;
}

std::string unique_key(stored_id context, std::string_view key) {
  wire::writer k;
  k.byte(index_by_text);
  put_index_value(k, key);
  put_owner(k, {'k', context, {}});
  return k.str();
}

std::string_view next_sequence_key() noexcept { return "sequence"; }
std::string counter_key(stored_id context) { return meta_key("counter", context); }
std::string_view chain_key() noexcept { return "chain"; }
std::string allocated_before_key(stored_id context) { return meta_key("dealtBefore", context); }
std::string row_count_key(collection_id c) { return meta_key(c.view ? "rows/view" : "rows/state", c.id); }
std::string view_counter_key(stored_id view) { return meta_key("viewcounter", view); }
std::string checkpoint_key(stored_id view) { return meta_key("checkpoint", view); }

std::string arrivals_key(shard_id from, stored_id context) { return meta_key(meta_key("arrived", from), context); }
std::string arrivals_value(const message_id& last) { return number_key(last.sequence) + number_key(last.index); }
message_id read_arrivals(const snapshot& s, shard_id from, stored_id context) {
  const auto bytes = s.get(table::meta, arrivals_key(from, context));
  if (!bytes) return {};
  return {tail_number(bytes->substr(0, 8)), static_cast<std::uint32_t>(tail_number(*bytes))};
}

std::string leader_key(std::uint64_t first_sequence) { return std::string(leaders_prefix) + number_key(first_sequence); }
std::string read_leader_at(const snapshot& s, std::uint64_t sequence) {
  const auto at = s.open(table::meta);
  return at->seek_before(leader_key(sequence + 1)) && at->key().starts_with(leaders_prefix) ? std::string(at->value()) : std::string();
}

std::string invariants_key() { return "invariants"; }
std::string record_ages_key() { return "ages"; }
std::string stopped_key(const context_declaration& context) { return "stopped:" + context.stored_name; }
std::string idempotency_horizon_key() { return "idempotency/forgottenUpTo"; }
bool key_may_have_expired(const snapshot& s, std::uint64_t sequence) {
  return sequence <= read_number(s, table::meta, idempotency_horizon_key()).value_or(0);
}

std::string after_prefix(std::string prefix) {
  while (!prefix.empty() && static_cast<unsigned char>(prefix.back()) == 0xFF) prefix.pop_back();
  if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

std::string describe_entry(table t, std::string_view key) {
  const auto number = [&](std::size_t from, std::size_t bytes) {
    return key.size() < from + bytes ? std::string("?") : std::to_string(read_big_endian(key.substr(from, bytes)));
  };
  const auto in_table = " in '" + std::string(name_of(t)) + "'";
  switch (t) {
    case table::journal: return "the block at offset " + number(0, 8) + in_table;
    case table::state: return "the row of context " + number(0, 2) + ", id " + number(2, 8) + in_table;
    case table::views: return "the row of view " + number(0, 2) + ", id " + number(2, 8) + in_table;
    case table::index: return "the block whose key has the hash " + to_hex(number_key(checksum(key, 0))) + in_table;
    case table::outbox:
      if (key >= first_open_key) return "the entry of the open record " + number(std::max<std::size_t>(key.size(), 13) - 12, 8) + in_table;
      return "the entry of record " + number(4, 8) + ", index " + number(12, 4) + ", for context " + number(0, 2) + in_table;
    case table::timers: return "the timer of record " + number(8, 8) + ", index " + number(16, 4) + in_table;
    case table::idempotency: return "the response for the key " + to_hex(key) + in_table;
    case table::deadletters: return "the entry " + number(0, 8) + in_table;
    case table::meta:
    case table::applied:
    case table::schemas: return "the entry '" + std::string(key) + "'" + in_table;
  }
  return "an entry" + in_table;
}

std::optional<std::uint64_t> read_number(const snapshot& s, table t, std::string_view key) {
  const auto bytes = s.get(t, key);
  return bytes ? std::optional(tail_number(*bytes)) : std::nullopt;
}

std::string idempotency_value(std::uint64_t fingerprint, timestamp at, stored_id context, std::uint64_t id, std::string_view row_bytes) {
  std::string out;
  wire::put_fixed64(out, fingerprint);
  wire::put_varint(out, static_cast<std::uint64_t>(at.ms));
  wire::put_varint(out, to_number(context));
  wire::put_varint(out, id);
  out.append(row_bytes);
  return out;
}

idempotency_entry decode_idempotency(std::string_view bytes) {
  wire::reader in(bytes);
  idempotency_entry e;
  e.fingerprint = in.fixed64();
  e.at.ms = static_cast<std::int64_t>(in.varint());
  e.context = static_cast<stored_id>(in.varint());
  e.id = in.varint();
  e.row_bytes = in.rest();
  return e;
}

void put_row(commit_item& item, collection_id where, std::uint64_t id, std::uint64_t version, const value& row, timestamp created) {
  append_head(item.changes, table_of(where), !row);
  item.changes.bytes(row_key(where, id));
  if (row) item.changes.delimited([&] { encode_row({0, version, created}, row, item.changes); });
}

bool has_same_finder_values(const resource_declaration& resource, std::size_t finder, const value& a, const value& b) {
  const auto stays = [&](std::size_t at) { return resource.row->fields[at].get(a.data()) == resource.row->fields[at].get(b.data()); };
  const auto& fields = resource.finders[finder].fields;
  return a && b && std::all_of(fields.begin(), fields.end(), stays);
}

void derive_index(commit_item& item, const resource_declaration& resource, std::uint64_t id, const value& before, const value& after) {
  for (std::size_t finder = 0; finder < resource.finders.size(); ++finder) {
    if (resource.finders[finder].sum_of || has_same_finder_values(resource, finder, before, after)) continue;
    if (resource.finders[finder].has_nested_path(*resource.row)) {
      const auto old_keys = inner_index_keys(resource, finder, id, before), new_keys = inner_index_keys(resource, finder, id, after);
      for (const auto& key : old_keys)
        if (!std::ranges::binary_search(new_keys, key)) append_change(item.changes, {table::index, key, std::nullopt});
      for (const auto& key : new_keys)
        if (!std::ranges::binary_search(old_keys, key)) append_change(item.changes, {table::index, key, std::string_view()});
      continue;
    }
    for (const bool erases : {true, false}) {
      const auto& row = erases ? before : after;
      if (!has_index_key(resource, finder, row) || has_implicit_entry(resource.finders[finder], id, row)) continue;
      append_head(item.changes, table::index, erases);
      item.changes.delimited([&] { put_index_key(item.changes, resource, finder, id, row); });
      if (!erases) item.changes.bytes({});
    }
  }
}

void derive_rows(commit_item& item, const aggregate_before& before, const value& after, std::uint64_t version) {
  const auto& context = before.context;
  const collection_id here{false, context.id};
  const auto archive = archive_of(context.id);
  const bool was_there = before.in_collection();
  const bool is_archived = context.archived && context.archived(after.data());

  const value none;
  require_encodable(after);
  item.row = {is_archived ? archive : here, {0, version, before.created, context.version}, after};
  if (is_archived && was_there) put_row(item, here, before.id, 0, none);
  if (!is_archived && before.archived) put_row(item, archive, before.id, 0, none);
  if (was_there == is_archived) item.row_delta.emplace_back(here, is_archived ? -1 : 1);

  if (before.version == 0 && !before.key.empty())
    append_change(item.changes, {table::index, unique_key(context.id, before.key), number_key(before.id)});
  derive_index(item, *context.resource, before.id, was_there ? before.state : none, is_archived ? none : after);
}

void derive_same_row(commit_item& item, const aggregate_before& before) {
  const auto where = before.archived ? archive_of(before.context.id) : collection_id{false, before.context.id};
  item.row = {where, {0, before.version, before.created, before.context.version}, before.state};
}

void fold(const context_declaration& context, void* state, const std::vector<value>& events) {
  for (const auto& event : events) {
    if (event.type().is_removed) continue;
    const auto* evolver = context.evolver_of(event.type());
    if (evolver == nullptr)
      throw std::logic_error("'" + context.name + "' has no evolve function for the event " + std::string(event.type().name));
    evolver->evolve(state, event.data());
  }
}

}  // namespace crema::storage
