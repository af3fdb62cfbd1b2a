#include "cluster/facade/forwarded.hpp"

#include <algorithm>
#include <utility>

#include <crema/calendar.hpp>
#include "core/encoding/codec.hpp"
#include "core/encoding/principal_codec.hpp"
#include "core/queries/group_table.hpp"
#include "core/queries/row_order.hpp"
#include "core/values/nested.hpp"

namespace crema::cluster {

namespace {

// Flags that say which optional parts of a message are present. FROZEN: the values are part of the peer protocol.
enum : std::uint8_t {
  has_id = 1,
  has_version = 2,
  has_read_only = 4,
  has_key = 8,
  has_state = 16,
  is_fact = 32,
  has_owners = 64,
  has_sender = 128
};
enum : std::uint8_t { is_rejected = 2, is_replayed = 4, has_row = 8, has_pending_shards = 16, has_children = 32, has_answer = 64 };

constexpr std::uint8_t flag(bool set, std::uint8_t bit) noexcept { return set ? bit : std::uint8_t{0}; }

// Returns the index of the element of `all` that has the permanent id `id`, or nullopt if there is no such element.
template <class Declared>
std::optional<std::size_t> position_of(const std::vector<Declared>& all, std::uint64_t id) {
  const auto at = std::ranges::find_if(all, [id](const Declared& one) { return to_number(one.id) == id; });
  return at == all.end() ? std::nullopt : std::optional(static_cast<std::size_t>(at - all.begin()));
}

// Whether the field at `path` is required. A path consists of stored keys that are separated by dots, as in "lines.qty".
bool is_required(const field_list& fields, std::string_view path) {
  const auto dot = path.find('.');
  const auto f = std::ranges::find(fields, path.substr(0, dot), [](const field_spec& one) { return one.stored_key(); });
  return f != fields.end() && (dot == std::string_view::npos ? f->required : is_required(f->parts, path.substr(dot + 1)));
}

void add_removed_paths(std::vector<std::string>& paths, const std::string& prefix, const field_list& fields,
                       const std::vector<std::string_view>& removed) {
  for (const auto key : removed) paths.push_back(prefix + std::string(key));
  for (const auto& f : fields)
    if (f.has_parts()) add_removed_paths(paths, prefix + f.stored_key() + ".", f.parts, f.removed_parts);
}

command_request read_request(wire::reader& in, std::uint8_t flags, const type_catalog& types) {
  command_request r;
  r.trace = parse_traceparent(in.bytes()).value_or(trace_context());  // a command that the node itself issued has no trace
  r.principal = read_principal(in);
  r.is_external_fact = (flags & is_fact) != 0;
  if ((flags & has_sender) != 0) r.sender.bits = in.fixed64();
  if ((flags & has_state) != 0) r.trace.state = std::make_shared<const std::string>(in.bytes());
  if ((flags & has_id) != 0) r.id = in.varint();
  if ((flags & has_version) != 0) r.expected_version = in.varint();
  if ((flags & has_key) != 0) {
    auto& k = r.idempotency.emplace();
    in.take(k.key.size()).copy(reinterpret_cast<char*>(k.key.data()), k.key.size());
    k.fingerprint = in.fixed64();
  }
  if ((flags & has_read_only) != 0) {
    r.read_only.row = decode_value(in, types);
    // Skip a read-only field that this node does not know. Such a field comes from a sender that runs a newer version. Skipping is safe,
    // because the field must have its default value: with any other value, decoding the row above would have failed.
    for (auto left = in.varint(); left > 0; --left)
      if (const auto at = position_of(r.read_only.row.type().fields, in.varint())) r.read_only.fields.push_back(*at);
  }
  if ((flags & has_owners) != 0) r.owners = read_owner_claims(in);
  r.command = decode_value(in, types);
  for (auto left = in.varint(); left > 0; --left)
    if (const auto key = in.bytes(); is_required(r.command.type().fields, key))
      throw decode_error("field '" + std::string(key) + "' is required by the leader's version, but the sender's version has removed it");
  if (!in.done()) decoder{in}(r.kept);
  return r;
}

command_response read_answer(wire::reader& in, std::uint8_t flags, const type_catalog& types) {
  command_response a;
  a.replayed = (flags & is_replayed) != 0;
  if ((flags & is_rejected) != 0) a.rejected = read_rejection(in);
  if ((flags & has_row) != 0) {
    decoder{in}(a.resource.id, a.resource.version);
    a.resource.row = decode_value(in, types, newer_data::skip_fields);
  }
  if ((flags & has_pending_shards) != 0) decoder{in}(a.pending_shards);
  for (auto left = (flags & has_children) != 0 ? in.varint() : 0; left > 0; --left) {
    auto& child = a.children.emplace_back();
    decoder{in}(child.collection, child.id);
  }
  if ((flags & has_answer) != 0) a.answer = decode_answer(in.bytes());
  return a;
}

// Encodes a value that a query compares with the field `f`. A value of an enumeration is sent as its permanent id, because its position in
// the enumeration can differ between versions.
void put_operand(std::string& out, const field_spec& f, const scalar& s) {
  const auto* const position = std::get_if<std::int64_t>(&s);
  put_scalar(out, position != nullptr && f.kind == field_kind::literal ? std::int64_t{to_number(stored_id_of(f, *position))} : s);
}

scalar read_operand(wire::reader& in, const field_spec& f) {
  const auto s = read_scalar(in);
  const auto* const id = std::get_if<std::int64_t>(&s);
  return id != nullptr && f.kind == field_kind::literal ? literal_with(f, static_cast<stored_id>(*id)) : s;
}

collection_ref read_collection(wire::reader& in, const system_declaration& system) {
  const collection_id wanted{in.byte() != 0, static_cast<stored_id>(in.varint())};
  for (const auto& c : system.contexts)
    if (c.resource && c.resource->id == wanted) return {false, c.index};
  for (const auto& v : system.views)
    if (v.resource.id == wanted) return {true, v.index};
  throw decode_error("a query names a collection that this version does not declare");
}

std::size_t required(std::optional<std::size_t> position) {
  if (!position) throw decode_error("a query names a finder or a field that this version does not declare");
  return *position;
}

// A value is named by the number of fields on its path, and their permanent ids. The row's id has no fields.
void put_field_ref(std::string& out, const record_type& row, const field_ref& at) {
  if (at.field == id_field) return encoder{out}(std::size_t{0});
  const auto* f = &row.fields.at(at.field);
  encoder{out}(1 + at.inner.size(), f->id);
  for (const auto position : at.inner) {
    f = &item_of(*f).parts.at(position);
    encoder{out}(f->id);
  }
}

field_ref read_field_ref(wire::reader& in, const record_type& row) {
  auto left = in.varint();
  if (left == 0) return {id_field};
  field_ref at{required(position_of(row.fields, in.varint()))};
  while (--left > 0) at.inner.push_back(required(position_of(spec_at(row, at).parts, in.varint())));
  return at;
}

template <class Enum>
Enum read_enum(wire::reader& in, std::size_t count) {
  const auto number = in.byte();
  if (number >= count) throw decode_error("a query has an operator or a function that this version does not know");
  return static_cast<Enum>(number);
}

void put_filter(std::string& out, const record_type& row, const row_filter& filter) {
  const auto& f = spec_at(row, filter.ref());
  put_field_ref(out, row, filter.ref());
  encoder{out}(filter.is, filter.choices.size());
  put_operand(out, f, filter.operand.view());
  for (const auto& choice : filter.choices) put_operand(out, f, choice.view());
}

row_filter read_filter(wire::reader& in, const record_type& row) {
  auto at = read_field_ref(in, row);
  const auto& f = spec_at(row, at);
  const auto is = read_enum<comparison>(in, filter_operators.size());
  auto left = in.varint();
  row_filter filter{at.field, is, owned_scalar(read_operand(in, f)), std::move(at.inner)};
  for (; left > 0; --left) filter.choices.emplace_back(read_operand(in, f));
  return filter;
}

sort_key read_sort_key(wire::reader& in, const record_type& row) {
  auto at = read_field_ref(in, row);
  sort_key key;
  decoder{in}(key.descending, key.by_creation);
  if (at.field == id_field) return key;
  if (is_repeated(row, at) || spec_at(row, at).has_parts()) throw decode_error("a query is sorted by a record or a list");
  key.field = at.field;
  key.inner = std::move(at.inner);
  return key;
}

void put_grouping(std::string& out, const record_type& row, const grouping& by) {
  encoder{out}(by.time_zone, by.keys.size());
  for (const auto& key : by.keys) {
    put_field_ref(out, row, key.of);
    encoder{out}(key.unit);
  }
  encoder{out}(by.totals.size());
  for (const auto& total : by.totals) {
    encoder{out}(total.is, total.of.has_value());
    if (total.of) put_field_ref(out, row, *total.of);
  }
}

grouping read_grouping(wire::reader& in, const record_type& row) {
  grouping by{.time_zone = std::string(in.bytes())};
  for (auto left = in.varint(); left > 0; --left)
    by.keys.push_back({read_field_ref(in, row), read_enum<time_unit>(in, time_unit_names.size())});
  for (auto left = in.varint(); left > 0; --left) {
    by.totals.push_back({read_enum<total_function>(in, total_function_names.size())});
    if (in.byte() != 0) by.totals.back().of = read_field_ref(in, row);
  }
  if (!is_time_zone(by.time_zone)) throw decode_error("a query names a time zone that this node does not know");
  if (const auto why = check_grouping(row, by)) throw decode_error(why->detail);
  return by;
}

void put_group(std::string& out, const partial_group& group) {
  encoder{out}(group.key, group.totals.size());
  for (const auto& total : group.totals) {
    encoder{out}(total.count, wire::zigzag(static_cast<std::int64_t>(total.sum >> 64U)), static_cast<std::uint64_t>(total.sum));
    put_scalar(out, total.extreme.view());
  }
}

partial_group read_group(wire::reader& in) {
  partial_group group{std::string(in.bytes()), {}};
  for (auto left = in.varint(); left > 0; --left) {
    auto& total = group.totals.emplace_back();
    total.count = in.varint();
    total.sum = int128{wire::unzigzag(in.varint())} << 64U;
    total.sum += in.varint();
    total.extreme = owned_scalar(read_scalar(in));
  }
  return group;
}

}  // namespace

void put_stored_row(std::string& out, const stored_row& r) {
  std::string fields;
  encode_fields(r.row.type(), r.row.data(), fields);
  encoder{out}(r.id, r.version, wire::zigzag(r.created.ms), r.row.type().version, fields);
}

stored_row read_stored_row(wire::reader& in, const record_type& type) {
  stored_row r;
  decoder{in}(r.id, r.version);
  r.created.ms = wire::unzigzag(in.varint());
  const auto written_by = static_cast<std::uint16_t>(in.varint());
  r.row = decode_fields(type, written_by, in.bytes(), newer_data::skip_fields);
  return r;
}

void put_page_query(std::string& out, const page_query& q, const system_declaration& system) {
  const auto& r = q.request;
  const auto& resource = resource_of(system, q.from);
  encoder{out}(resource.id.view, resource.id.id, r.offset, r.limit, r.count_limit, r.scan_limit, r.bytes_max, r.may_be_short, r.key);
  encoder{out}(r.sort.size());
  for (const auto& key : r.sort) {
    put_field_ref(out, *resource.row, {key.field.value_or(id_field), key.inner});
    encoder{out}(key.descending, key.by_creation);
  }
  put_positions(out, r.after);
  encoder{out}(r.filters.size());
  for (const auto& filter : r.filters) put_filter(out, *resource.row, filter);
  encoder{out}(r.totals.has_value());
  if (r.totals) put_grouping(out, *resource.row, *r.totals);
  if (q.finder == nullptr) return;
  encoder{out}(q.finder->id);
  for (std::size_t i = 0; i < q.arguments.size(); ++i) put_operand(out, q.finder->parameter(*resource.row, i), q.arguments[i]);
}

page_query read_page_query(wire::reader& in, const system_declaration& system) {
  page_query q;
  q.from = read_collection(in, system);
  const auto& resource = resource_of(system, q.from);
  auto& r = q.request;
  decoder{in}(r.offset, r.limit, r.count_limit, r.scan_limit, r.bytes_max, r.may_be_short, r.key);
  r.bytes_max = std::min(r.bytes_max, page_bytes_max);
  for (auto left = in.varint(); left > 0; --left) r.sort.push_back(read_sort_key(in, *resource.row));
  r.after = read_positions(in);
  for (auto left = in.varint(); left > 0; --left) r.filters.push_back(read_filter(in, *resource.row));
  if (in.byte() != 0) r.totals = read_grouping(in, *resource.row);
  if (in.done()) return q;
  q.finder = &resource.finders[required(position_of(resource.finders, in.varint()))];
  for (std::size_t i = 0; i < q.finder->fields.size(); ++i) q.arguments.push_back(read_operand(in, q.finder->parameter(*resource.row, i)));
  return q;
}

void put_page(std::string& out, const page& found) {
  encoder{out}(found.complete, found.total, found.is_counted, found.has_more, found.needed_full_sort, found.is_cut);
  put_positions(out, found.begin);
  put_positions(out, found.end);
  put_positions(out, found.stopped_at ? std::vector{*found.stopped_at} : std::vector<page_position>());
  encoder{out}(found.groups.size());
  for (const auto& group : found.groups) put_group(out, group);
  for (const auto& row : found.rows) put_stored_row(out, row);
}

page read_page(wire::reader& in, const record_type& row) {
  page found;
  decoder{in}(found.complete, found.total, found.is_counted, found.has_more, found.needed_full_sort, found.is_cut);
  found.begin = read_positions(in);
  found.end = read_positions(in);
  if (auto stop = read_positions(in); !stop.empty()) found.stopped_at = std::move(stop.front());
  for (auto left = in.varint(); left > 0; --left) found.groups.push_back(read_group(in));
  while (!in.done()) found.rows.push_back(read_stored_row(in, row));
  return found;
}

std::string forwarded_command::encode() const {
  const auto& r = request;
  const auto flags =
      static_cast<std::uint8_t>(flag(r.id.has_value(), has_id) | flag(r.expected_version.has_value(), has_version) |
                                flag(static_cast<bool>(r.read_only.row), has_read_only) | flag(r.idempotency.has_value(), has_key) |
                                flag(r.trace.state != nullptr, has_state) | flag(r.is_external_fact, is_fact) |
                                flag(!r.owners.empty(), has_owners) | flag(r.sender.bits != 0, has_sender));
  auto out = cluster::encode(flags, context, to_traceparent(r.trace));
  encoder put{out};
  put_principal(out, r.principal);
  if (r.sender.bits != 0) put.fixed64(r.sender.bits);
  if (r.trace.state) put(*r.trace.state);
  if (r.id) put(*r.id);
  if (r.expected_version) put(*r.expected_version);
  if (r.idempotency) {
    out.append(reinterpret_cast<const char*>(r.idempotency->key.data()), r.idempotency->key.size());
    put.fixed64(r.idempotency->fingerprint);
  }
  if (r.read_only.row) {
    encode_value(r.read_only.row, out);
    put(r.read_only.fields.size());
    for (const auto at : r.read_only.fields) put(r.read_only.row.type().fields[at].id);
  }
  if (!r.owners.empty()) out += encode_owner_claims(r.owners);
  encode_value(r.command, out);
  std::vector<std::string> removed;
  add_removed_paths(removed, {}, r.command.type().fields, r.command.type().removed_keys);
  put(removed.size());
  for (const auto& path : removed) put(path);
  if (!r.kept.empty()) put(r.kept);
  return out;
}

std::string forwarded_response::encode() const {
  const auto& rejected = answer.rejected;
  const auto& row = answer.resource;
  const auto flags =
      static_cast<std::uint8_t>(flag(rejected.has_value(), is_rejected) | flag(answer.replayed, is_replayed) |
                                flag(static_cast<bool>(row.row), has_row) | flag(!answer.pending_shards.empty(), has_pending_shards) |
                                flag(!answer.children.empty(), has_children) | flag(static_cast<bool>(answer.answer), has_answer));
  auto out = cluster::encode(flags);
  if (rejected) put_rejection(out, *rejected);
  if (row.row) {
    encoder{out}(row.id, row.version);
    encode_value(row.row, out);
  }
  if (!answer.pending_shards.empty()) encoder{out}(answer.pending_shards);
  if (!answer.children.empty()) encoder{out}(answer.children.size());
  for (const auto& child : answer.children) encoder{out}(child.collection, child.id);
  if (answer.answer) wire::put_bytes(out, encode_answer(answer.answer));
  return out;
}

forwarded_command forwarded_command::decode(std::string_view bytes, const type_catalog& types) {
  wire::reader in(bytes);
  const auto flags = in.byte();
  forwarded_command c{{}, static_cast<stored_id>(in.varint())};
  try {
    c.request = read_request(in, flags, types);
  } catch (const decode_error& e) { c.unreadable = e.what(); }
  return c;
}

forwarded_response forwarded_response::decode(std::string_view bytes, const type_catalog& types) {
  wire::reader in(bytes);
  const auto flags = in.byte();
  return {read_answer(in, flags, types)};
}

}  // namespace crema::cluster
