#include "cluster/door/forwarded.hpp"

#include <algorithm>
#include <utility>

namespace crema::cluster {

namespace {

enum class message_kind : std::uint8_t { command = 1, answer = 2 };  // FROZEN

// Which of a message's optional parts follow. FROZEN
enum : std::uint8_t { has_id = 1, has_version = 2, has_read_only = 4, has_key = 8, has_state = 16 };
enum : std::uint8_t { is_elsewhere = 1, is_refused = 2, is_replayed = 4, has_row = 8 };

constexpr std::uint8_t flag(bool set, std::uint8_t bit) noexcept { return set ? bit : std::uint8_t{0}; }

std::string begin(message_kind kind, std::uint64_t number, std::uint8_t flags) {
  std::string out;
  out.push_back(static_cast<char>(kind));
  wire::put_varint(out, number);
  out.push_back(static_cast<char>(flags));
  return out;
}

void put_trace(std::string& out, const trace_context& t) {
  wire::put_bytes(out, to_traceparent(t));
  if (t.state) wire::put_bytes(out, *t.state);
}

trace_context read_trace(wire::reader& in, bool with_state) {
  auto t = parse_traceparent(in.bytes());
  if (!t) throw decode_error("a forwarded command has no trace context");
  if (with_state) t->state = std::make_shared<const std::string>(in.bytes());
  return *t;
}

void put_key(std::string& out, const idempotency_key& k) {
  out.append(reinterpret_cast<const char*>(k.key.data()), k.key.size());
  wire::put_fixed64(out, k.fingerprint);
}

idempotency_key read_key(wire::reader& in) {
  idempotency_key k;
  const auto bytes = in.take(k.key.size());
  std::copy(bytes.begin(), bytes.end(), reinterpret_cast<char*>(k.key.data()));
  k.fingerprint = in.fixed64();
  return k;
}

command_request read_request(wire::reader& in, std::uint8_t flags, const type_catalog& types) {
  command_request r;
  r.context = static_cast<std::uint16_t>(in.varint());
  r.time_limit = std::chrono::milliseconds(in.varint());
  r.trace = read_trace(in, (flags & has_state) != 0);
  if ((flags & has_id) != 0) r.id = in.varint();
  if ((flags & has_version) != 0) r.expected_version = in.varint();
  if ((flags & has_key) != 0) r.idempotency = read_key(in);
  if ((flags & has_read_only) != 0) {
    r.read_only.row = decode_value(in, types);
    for (auto left = in.varint(); left > 0; --left) {
      r.read_only.fields.push_back(in.varint());
      if (r.read_only.fields.back() >= r.read_only.row.type().fields.size())
        throw decode_error("a forwarded command names a field that there is not");
    }
  }
  r.command = decode_value(in, types);
  return r;
}

command_answer read_answer(wire::reader& in, std::uint8_t flags, const type_catalog& types) {
  command_answer a;
  a.replayed = (flags & is_replayed) != 0;
  if ((flags & is_refused) != 0) a.refused = read_rejection(in);
  if ((flags & has_row) != 0) {
    a.resource.id = in.varint();
    a.resource.version = in.varint();
    a.resource.row = decode_value(in, types);
  }
  return a;
}

// Its first byte is its place in the variant.
void put_scalar(std::string& out, const scalar& s) {
  out.push_back(static_cast<char>(s.index()));
  if (const auto* n = std::get_if<std::int64_t>(&s)) wire::put_varint(out, wire::zigzag(*n));
  if (const auto* d = std::get_if<decimal>(&s)) wire::put_varint(out, wire::zigzag(d->whole)), wire::put_varint(out, d->millionths);
  if (const auto* yes = std::get_if<bool>(&s)) wire::put_varint(out, *yes ? 1 : 0);
  if (const auto* text = std::get_if<std::string_view>(&s)) wire::put_bytes(out, *text);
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
    default: throw decode_error("a query has a value of a kind that there is not");
  }
}

std::size_t read_below(wire::reader& in, std::size_t end) {
  const auto n = in.varint();
  if (n >= end) throw decode_error("a query names a collection, a finder or a field that there is not");
  return n;
}

}  // namespace

void put_rejection(std::string& out, const rejection& why) {
  out.push_back(static_cast<char>(why.kind));
  wire::put_bytes(out, why.detail);
  wire::put_bytes(out, why.field);
  wire::put_varint(out, static_cast<std::uint64_t>(std::max<std::int64_t>(0, why.retry_after_ms)));
}

rejection read_rejection(wire::reader& in) {
  rejection why;
  why.kind = static_cast<rejection_kind>(in.byte());
  if (why.kind > rejection_kind::outcome_unknown) throw decode_error("an answer refuses for a reason that there is not");
  why.detail = in.bytes();
  why.field = in.bytes();
  why.retry_after_ms = static_cast<std::int64_t>(in.varint());
  return why;
}

void put_stored_row(std::string& out, const stored_row& r) {
  for (const std::uint64_t n : {r.id, r.version, std::uint64_t{r.row.type().version}}) wire::put_varint(out, n);
  std::string fields;
  encode_fields(r.row.type(), r.row.data(), fields);
  wire::put_bytes(out, fields);
}

stored_row read_stored_row(wire::reader& in, const record_type& type) {
  stored_row r;
  r.id = in.varint();
  r.version = in.varint();
  const auto written_by = static_cast<std::uint16_t>(in.varint());
  r.row = decode_fields(type, written_by, in.bytes());
  return r;
}

void put_page_query(std::string& out, const page_query& q, const system_declaration& system) {
  const auto& r = q.request;
  out.push_back(q.from.view ? '\1' : '\0');
  wire::put_varint(out, q.from.index);
  for (const std::uint64_t n : {r.offset, std::uint64_t{r.limit}, r.after, r.scan_limit, r.sort.size()}) wire::put_varint(out, n);
  for (const auto& key : r.sort) wire::put_varint(out, 2 * (key.field ? *key.field + 1 : 0) + (key.descending ? 1 : 0));
  if (q.finder == nullptr) return;
  wire::put_varint(out, static_cast<std::uint64_t>(q.finder - resource_of(system, q.from).finders.data()));
  for (const auto& argument : q.arguments) put_scalar(out, argument);
}

page_query read_page_query(wire::reader& in, const system_declaration& system) {
  page_query q;
  q.from.view = in.byte() != 0;
  q.from.index = static_cast<std::uint16_t>(read_below(in, q.from.view ? system.views.size() : system.contexts.size()));
  if (!q.from.view && !system.contexts[q.from.index].resource) throw decode_error("a query names a context that has no collection");
  const auto& resource = resource_of(system, q.from);
  auto& r = q.request;
  r.offset = in.varint();
  r.limit = static_cast<std::uint32_t>(in.varint());
  r.after = in.varint();
  r.scan_limit = in.varint();
  for (auto left = in.varint(); left > 0; --left) {
    const auto key = read_below(in, 2 * (resource.row->fields.size() + 1));
    r.sort.push_back({key < 2 ? std::nullopt : std::optional(key / 2 - 1), key % 2 != 0});
  }
  if (in.done()) return q;
  q.finder = &resource.finders[read_below(in, resource.finders.size())];
  while (q.arguments.size() < q.finder->fields.size()) q.arguments.push_back(read_scalar(in));
  return q;
}

std::string encode(const forwarded_command& c) {
  const auto& r = c.request;
  const auto flags = static_cast<std::uint8_t>(flag(r.id.has_value(), has_id) | flag(r.expected_version.has_value(), has_version) |
                                               flag(static_cast<bool>(r.read_only.row), has_read_only) |
                                               flag(r.idempotency.has_value(), has_key) | flag(r.trace.state != nullptr, has_state));
  auto out = begin(message_kind::command, c.number, flags);
  wire::put_varint(out, r.context);
  wire::put_varint(out, static_cast<std::uint64_t>(std::max<std::int64_t>(0, r.time_limit.count())));
  put_trace(out, r.trace);
  if (r.id) wire::put_varint(out, *r.id);
  if (r.expected_version) wire::put_varint(out, *r.expected_version);
  if (r.idempotency) put_key(out, *r.idempotency);
  if (r.read_only.row) {
    encode_value(r.read_only.row, out);
    wire::put_varint(out, r.read_only.fields.size());
    for (const auto at : r.read_only.fields) wire::put_varint(out, at);
  }
  encode_value(r.command, out);
  return out;
}

std::string encode(const forwarded_answer& a) {
  const auto& refused = a.answer.refused;
  const auto& row = a.answer.resource;
  const auto flags = static_cast<std::uint8_t>(flag(a.not_leading, is_elsewhere) | flag(refused.has_value(), is_refused) |
                                               flag(a.answer.replayed, is_replayed) | flag(static_cast<bool>(row.row), has_row));
  auto out = begin(message_kind::answer, a.number, flags);
  if (refused) put_rejection(out, *refused);
  if (row.row) {
    wire::put_varint(out, row.id);
    wire::put_varint(out, row.version);
    encode_value(row.row, out);
  }
  return out;
}

std::variant<forwarded_command, forwarded_answer> decode_forwarded(std::string_view message, const type_catalog& types) {
  wire::reader in(message);
  const auto kind = static_cast<message_kind>(in.byte());
  const auto number = in.varint();
  const auto flags = in.byte();
  switch (kind) {
    case message_kind::command: return forwarded_command{number, read_request(in, flags, types)};
    case message_kind::answer: return forwarded_answer{number, (flags & is_elsewhere) != 0, read_answer(in, flags, types)};
  }
  throw decode_error("a door sent something that is neither a command nor an answer");
}

}  // namespace crema::cluster
