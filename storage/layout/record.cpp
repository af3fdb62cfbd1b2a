#include "storage/layout/record.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <type_traits>

#include "core/encoding/codec.hpp"
#include "core/encoding/principal_codec.hpp"

namespace crema::storage {

namespace {

// A record's body has optional parts, each of which begins with one of these tags. A part that is absent takes no bytes. FROZEN.
enum part : std::uint8_t {
  part_end = 0,
  part_event = 1,
  part_message = 2,
  part_consumed = 3,
  part_participant_step = 4,
  part_fired = 5,
  part_intent = 6,
  part_idempotency = 7,
  part_dead_lettered = 8,
  part_dead_letters_removed = 9,
  part_arrived_from = 10,
  part_cancelled = 11,
  part_scheduled = 12,
  part_cause = 13,
  part_commit_decision = 14,
  part_coordinator = 15,
  part_caller_span = 16,
  part_answer = 17,
  part_participants = 18,
  part_import_line = 19,
  part_seed = 20,
  part_by_owner = 21,
  part_failure = 22,
};

void put_context(wire::writer& out, std::uint16_t context, const type_catalog& types) { out.varint(to_number(types.contexts.at(context))); }

// Reads a context's stored id and returns its index. If the caller has chosen to skip unknown types, an unknown context is returned as
// context 0. That is harmless: the caller skips that context's events, and needs the record only for the causal order.
std::uint16_t read_context(wire::reader& in, const type_catalog& types) {
  const auto id = in.varint();
  const auto has_id = [id](stored_id known) { return to_number(known) == id; };
  if (types.newer == newer_data::skip_fields_and_types && std::ranges::none_of(types.contexts, has_id)) return 0;
  return index_of_context(types, id);
}

void put_address(wire::writer& out, const address& a, const type_catalog& types) {
  const auto context = to_number(types.contexts.at(a.context));
  out.write(3 * wire::varint_bytes_max + a.key.size(), [&](char* to) {
    to = wire::write_varint(wire::write_varint(wire::write_varint(to, context), a.id), a.key.size());
    return std::copy(a.key.begin(), a.key.end(), to);
  });
}

template <class Address>
void read_address(wire::reader& in, Address& a, const type_catalog& types) {
  a.context = read_context(in, types);
  a.id = in.varint();
  a.key = in.bytes();
}

template <class Address>
void read_address_or(wire::reader& in, bool is_written, Address& a, const Address& otherwise, const type_catalog& types) {
  if (is_written)
    read_address(in, a, types);
  else
    a = otherwise;
}

void put_message_id(wire::writer& out, const message_id& id) {
  out.varint(id.sequence);
  out.varint(id.index);
}

// Relies on braced initializers being evaluated from left to right, unlike the arguments of a call.
message_id read_message_id(wire::reader& in) { return {.sequence = in.varint(), .index = static_cast<std::uint32_t>(in.varint())}; }

void put_ref(wire::writer& out, const outbox_ref& r, const type_catalog& types) {
  put_context(out, r.where.context, types);
  out.varint(r.where.partition);
  put_message_id(out, r.id);
}

outbox_ref read_ref(wire::reader& in, const type_catalog& types) {
  const outbox_queue where{.context = read_context(in, types), .partition = static_cast<std::uint16_t>(in.varint())};
  return {where, read_message_id(in)};
}

void put_record_ref(wire::writer& out, const record_ref& r) {
  out.varint(r.shard);
  out.varint(r.sequence);
}

record_ref read_record_ref(wire::reader& in) { return {static_cast<shard_id>(in.varint()), in.varint()}; }

void put_key(wire::writer& out, const idempotency_key& k) {
  out.raw(as_bytes(k.key));
  out.fixed64(k.fingerprint);
}

idempotency_key read_key(wire::reader& in) {
  idempotency_key k;
  for (auto& b : k.key) b = in.byte();
  k.fingerprint = in.fixed64();
  return k;
}

// Flags of a dead-lettered request. FROZEN.
constexpr unsigned request_creates = 1, request_has_version = 2, request_has_key = 4, request_has_owners = 8, request_keeps_fields = 16;

void put_request(wire::writer& out, const dead_letter& d) {
  const unsigned flags = (d.creates ? request_creates : 0U) | (d.expected_version ? request_has_version : 0U) |
                         (d.idempotency ? request_has_key : 0U) | (d.owners.empty() ? 0U : request_has_owners) |
                         (d.kept.empty() ? 0U : request_keeps_fields);
  out.byte(static_cast<char>(flags));
  if (d.expected_version) out.varint(*d.expected_version);
  if (d.idempotency) put_key(out, *d.idempotency);
  if (!d.owners.empty()) out.raw(encode_owner_claims(d.owners));
  if (!d.kept.empty()) out.varint(d.kept.size());
  for (const auto& path : d.kept) out.bytes(path);
}

void read_request(wire::reader& in, dead_letter& d) {
  const unsigned flags = in.byte();
  if (flags > (request_creates | request_has_version | request_has_key | request_has_owners | request_keeps_fields))
    throw decode_error("a dead-lettered request has an unknown flag");
  d.creates = (flags & request_creates) != 0;
  if ((flags & request_has_version) != 0) d.expected_version = in.varint();
  if ((flags & request_has_key) != 0) d.idempotency = read_key(in);
  if ((flags & request_has_owners) != 0) d.owners = read_owner_claims(in);
  for (auto left = (flags & request_keeps_fields) != 0 ? in.varint() : 0; left > 0; --left) d.kept.emplace_back(in.bytes());
}

// The fields that a message usually has in common with the record that contains it. An encoded message stores such a field only if its own
// value differs from the record's.
struct bearer {
  const address& subject;
  const address& correlation;
  const trace_context& trace;
  const crema::principal& principal;
};

bearer bearer_of(const journal_record& r) { return {r.subject, r.correlation, r.trace, r.principal}; }

const address no_address;
const trace_context no_trace;
const principal no_principal{};
constexpr bearer nobody{no_address, no_address, no_trace, no_principal};
// A message normally omits the addresses that equal those of its record. A message that is encoded outside a record is compared with this
// impossible address instead, so that all its addresses are written.
const address unlike_any{0xFFFF, 0, {}};
constexpr bearer alone{unlike_any, unlike_any, no_trace, no_principal};

// Flags that say which fields are stored explicitly. A message omits the fields that equal those of its record, and a record omits those
// that have default values. The flags are stored as a varint, and the rare flags have the high bits, so one byte is usually enough. FROZEN.
enum difference_flag : std::uint32_t {
  is_sampled = 2,
  other_trace_id = 4,
  other_span_id = 8,
  other_subject = 16,  // for a message: its sender is not the record's subject
  other_correlation = 32,
  is_timer = 64,
  other_queue_context = 128,
  other_trace_state = 256,
  has_first_id = 512,
  has_first_timeline = 1024,
  has_call = 2048,
  is_external_fact = 4096,
  has_timer_name = 8192,
  cancels_timer = 16384,
  is_fan_out = 32768,
  other_principal = 65536,
  is_due_at_instant = 131072,
  is_from_request = 262144,
  has_seed = 524288,
};
constexpr unsigned conversation_flags =
    other_correlation | is_sampled | other_trace_id | other_span_id | other_trace_state | other_principal;

std::string_view state_of(const trace_context& t) { return t.state ? std::string_view(*t.state) : std::string_view(); }

template <std::size_t N>
void read_id(wire::reader& in, std::array<std::uint8_t, N>& id) {
  std::memcpy(id.data(), in.take(N).data(), N);
}

// Compares two ids with memcmp, which the compiler inlines for a constant size. It does not inline std::array's operator==.
template <std::size_t N>
bool differ(const std::array<std::uint8_t, N>& a, const std::array<std::uint8_t, N>& b) {
  return std::memcmp(a.data(), b.data(), N) != 0;
}

unsigned differences(const bearer& own, const bearer& by) {
  unsigned flags = 0;
  if (own.trace.sampled) flags |= is_sampled;
  if (differ(own.trace.trace_id, by.trace.trace_id)) flags |= other_trace_id;
  if (differ(own.trace.span_id, by.trace.span_id)) flags |= other_span_id;
  if (&own.subject != &by.subject && own.subject != by.subject) flags |= other_subject;
  if (own.correlation != by.correlation) flags |= other_correlation;
  if (own.trace.state != by.trace.state && state_of(own.trace) != state_of(by.trace)) flags |= other_trace_state;
  if (own.principal != by.principal) flags |= other_principal;
  return flags;
}

void put_differences(wire::writer& out, unsigned flags, const bearer& own, const type_catalog& types) {
  if ((flags & other_subject) != 0) put_address(out, own.subject, types);
  if ((flags & other_correlation) != 0) put_address(out, own.correlation, types);
  if ((flags & other_trace_id) != 0) out.raw(as_bytes(own.trace.trace_id));
  if ((flags & other_span_id) != 0) out.raw(as_bytes(own.trace.span_id));
  if ((flags & other_trace_state) != 0) out.bytes(state_of(own.trace));
  if ((flags & other_principal) != 0) put_principal(out, own.principal);
}

void read_trace(wire::reader& in, unsigned flags, trace_context& trace) {
  if ((flags & other_trace_id) != 0) read_id(in, trace.trace_id);
  if ((flags & other_span_id) != 0) read_id(in, trace.span_id);
  if ((flags & other_trace_state) != 0) {
    const auto state = in.bytes();
    trace.state = state.empty() ? nullptr : std::make_shared<const std::string>(state);
  }
  trace.sampled = (flags & is_sampled) != 0;
}

// Reads the fields that put_differences has written, and copies the other fields from `by`, the record that carries the message.
void read_differences(wire::reader& in, unsigned flags, stored_message& own, const bearer& by, const type_catalog& types) {
  read_address_or(in, (flags & other_subject) != 0, own.from, by.subject, types);
  read_address_or(in, (flags & other_correlation) != 0, own.correlation, by.correlation, types);
  own.trace = by.trace;
  read_trace(in, flags, own.trace);
  own.principal = (flags & other_principal) != 0 ? read_principal(in) : principal(by.principal);
}

unsigned read_flags(wire::reader& in, std::uint64_t known) {
  const auto flags = in.varint();
  if ((flags & ~known) != 0) throw decode_error("a record has unknown flags " + std::to_string(flags));
  return static_cast<unsigned>(flags);
}

void put_seed(wire::writer& out, const step_seed& seed) {
  out.raw(as_bytes(seed.secret));
  out.varint(static_cast<std::uint64_t>(seed.earliest.ms));
}

step_seed read_seed(wire::reader& in) {
  step_seed seed;
  read_id(in, seed.secret);
  seed.earliest.ms = static_cast<std::int64_t>(in.varint());
  return seed;
}

void put_call(wire::writer& out, const stored_call& c) {
  out.bytes(c.key);
  out.varint(static_cast<std::uint64_t>(c.recorded_at.ms));
  out.bytes(c.request.method);
  out.bytes(c.request.target);
  out.varint(c.request.headers.size());
  for (const auto& h : c.request.headers) {
    out.bytes(h.name);
    out.bytes(h.value);
  }
  out.bytes(c.request.body);
}

stored_call read_call(wire::reader& in) {
  stored_call c;
  c.key = in.bytes();
  c.recorded_at.ms = static_cast<std::int64_t>(in.varint());
  c.request.method = in.bytes();
  c.request.target = in.bytes();
  for (auto n = in.varint(); n > 0; --n) c.request.headers.push_back({std::string(in.bytes()), std::string(in.bytes())});
  c.request.body = in.bytes();
  return c;
}

// Encodes a message without its id. Inside a record the id is implicit; elsewhere the caller writes it before the message.
void put_message(wire::writer& out, const stored_message& m, const bearer& by, const type_catalog& types) {
  const bearer own{m.from, m.correlation, m.trace, m.principal};
  unsigned flags = differences(own, by);
  if (m.due_ms > 0) flags |= m.is_due_at_instant ? is_timer | is_due_at_instant : is_timer;
  if (m.ref.where.context != m.to.context) flags |= other_queue_context;
  if (m.first_id.sequence != 0) flags |= has_first_id;
  if (m.first_timeline != 0) flags |= has_first_timeline;
  if (m.call) flags |= has_call;
  if (m.is_external_fact) flags |= is_external_fact;
  if (m.is_from_request) flags |= is_from_request;
  if (!m.timer_name.empty()) flags |= m.payload ? has_timer_name : has_timer_name | cancels_timer;
  if (m.fan_out_cursor) flags |= is_fan_out;
  if (m.seed) flags |= has_seed;
  out.varint(flags);
  put_differences(out, flags, own, types);
  if ((flags & is_timer) != 0) out.varint(static_cast<std::uint64_t>(m.due_ms));
  if ((flags & other_queue_context) != 0) put_context(out, m.ref.where.context, types);
  if ((flags & has_first_id) != 0) put_message_id(out, m.first_id);
  if ((flags & has_first_timeline) != 0) out.fixed64(m.first_timeline);
  out.varint(m.ref.where.partition);
  put_address(out, m.to, types);
  out.varint(m.causation);
  if ((flags & cancels_timer) == 0) encode_value(m.payload, out);
  if (m.call) put_call(out, *m.call);
  if ((flags & has_timer_name) != 0) out.bytes(m.timer_name);
  if (m.fan_out_cursor) out.bytes(*m.fan_out_cursor);
  if ((flags & has_seed) != 0) put_seed(out, m.seed);
}

stored_message read_message(wire::reader& in, const bearer& by, const type_catalog& types) {
  const auto flags =
      read_flags(in, conversation_flags | other_subject | is_timer | other_queue_context | has_first_id | has_first_timeline | has_call |
                         is_external_fact | has_timer_name | cancels_timer | is_fan_out | is_due_at_instant | is_from_request | has_seed);
  stored_message m;
  read_differences(in, flags, m, by, types);
  if ((flags & is_timer) != 0) m.due_ms = static_cast<std::int64_t>(in.varint());
  if ((flags & other_queue_context) != 0) m.ref.where.context = read_context(in, types);
  if ((flags & has_first_id) != 0) m.first_id = read_message_id(in);
  if ((flags & has_first_timeline) != 0) m.first_timeline = in.fixed64();
  m.ref.where.partition = static_cast<std::uint16_t>(in.varint());
  read_address(in, m.to, types);
  if ((flags & other_queue_context) == 0) m.ref.where.context = m.to.context;
  m.causation = in.varint();
  if ((flags & cancels_timer) == 0) m.payload = decode_value(in, types);
  m.is_due_at_instant = (flags & is_due_at_instant) != 0;
  m.is_from_request = (flags & is_from_request) != 0;
  m.is_external_fact = (flags & is_external_fact) != 0;
  if ((flags & has_call) != 0) m.call = std::make_shared<const stored_call>(read_call(in));
  if ((flags & has_timer_name) != 0) m.timer_name = in.bytes();
  if ((flags & is_fan_out) != 0) m.fan_out_cursor = std::make_shared<const std::string>(in.bytes());
  if ((flags & has_seed) != 0) m.seed = read_seed(in);
  return m;
}

// Reads a message that must have a payload. Only messages in an intent may lack one.
stored_message read_whole_message(wire::reader& in, const bearer& by, const type_catalog& types) {
  auto m = read_message(in, by, types);
  if (!m.payload) throw decode_error("a stored message is damaged: it has no payload");
  return m;
}

void put_intent(wire::writer& out, const intent& i, const bearer& by, const type_catalog& types) {
  out.byte(i.transaction.has_value());
  if (i.transaction) put_transaction_id(out, *i.transaction);
  put_address(out, i.coordinator, types);
  put_record_ref(out, i.reservation);
  out.byte(static_cast<bool>(i.command));
  if (i.command) encode_value(i.command, out);
  out.varint(i.events.size());
  for (const auto& e : i.events) encode_value(e, out);
  out.varint(i.effects.size());
  for (const auto& m : i.effects) put_message(out, m, by, types);
}

intent read_intent(wire::reader& in, const bearer& by, const type_catalog& types) {
  intent i;
  if (in.byte() != 0) i.transaction = read_transaction_id(in);
  read_address(in, i.coordinator, types);
  i.reservation = read_record_ref(in);
  if (in.byte() != 0) i.command = decode_value(in, types);
  for (auto n = in.varint(); n > 0; --n) i.events.push_back(decode_value(in, types));
  for (auto n = in.varint(); n > 0; --n) i.effects.push_back(read_message(in, by, types));
  return i;
}

// Reads the fields that precede a record's parts. `Head` is journal_record, or a lighter struct with the same members.
template <class Head>
void read_before_parts(Head& r, wire::reader& in, const type_catalog& types) {
  const auto flags = read_flags(in, conversation_flags);
  r.at.ms = static_cast<std::int64_t>(in.varint());
  if constexpr (!std::is_same_v<Head, journal_record>)  // event streams show the subject, so an unknown context must throw here
    if (types.newer == newer_data::skip_fields_and_types) (void)index_of_context(types, wire::reader(in.rest()).varint());
  read_address(in, r.subject, types);
  read_address_or(in, (flags & other_correlation) != 0, r.correlation, r.subject, types);
  read_trace(in, flags, r.trace);
  if ((flags & other_principal) != 0) r.principal = read_principal(in);
  r.previous = in.varint();
  r.version = in.varint();
  r.causation = in.varint();
}

void read_part(journal_record& r, std::uint8_t which, wire::reader& in, const bearer& by, const type_catalog& types) {
  switch (which) {
    case part_event: r.events.push_back(decode_value(in, types)); break;
    case part_message: r.messages.push_back(read_whole_message(in, by, types)); break;
    case part_consumed: r.consumed.push_back(read_ref(in, types)); break;
    case part_participant_step: r.participant_steps.push_back(read_record_ref(in)); break;
    case part_fired: {
      const auto due = static_cast<std::int64_t>(in.varint());
      r.fired.emplace_back(due, read_message_id(in));
      break;
    }
    case part_intent: r.intent = read_intent(in, by, types); break;
    case part_idempotency: r.idempotency = read_key(in); break;
    case part_import_line: r.idempotency.emplace(read_key(in)).is_of_import = true; break;
    case part_dead_lettered: r.dead_lettered = decode_dead_letter(in.bytes(), types); break;
    case part_dead_letters_removed: r.dead_letters_removed.push_back(in.varint()); break;
    case part_arrived_from: r.arrived_from = static_cast<shard_id>(in.varint()); break;
    case part_cancelled: r.cancelled.push_back({static_cast<std::int64_t>(in.varint()), read_ref(in, types)}); break;
    case part_scheduled: r.scheduled = scheduled_time{std::string(in.bytes()), {static_cast<std::int64_t>(in.varint())}}; break;
    case part_cause: r.causes.push_back(read_record_ref(in)); break;
    case part_commit_decision: r.commit_decision = read_transaction_id(in); break;
    case part_coordinator: r.coordinator = read_record_ref(in); break;
    case part_caller_span: r.caller_span = in.fixed64(); break;
    case part_answer: r.answer = in.bytes(); break;
    case part_participants: r.participants = read_participants(in); break;
    case part_seed: r.seed = read_seed(in); break;
    case part_by_owner: r.is_by_owner = true; break;
    case part_failure: r.is_failure = true; break;
    default: throw decode_error("a record has an unknown part " + std::to_string(which));
  }
}

}  // namespace

void put_transaction_id(wire::writer& out, const transaction_id& id) {
  for (const auto n : {std::uint64_t{id.shard}, id.epoch, id.number}) out.varint(n);
}

transaction_id read_transaction_id(wire::reader& in) { return {static_cast<shard_id>(in.varint()), in.varint(), in.varint()}; }

void put_participants(wire::writer& out, const std::vector<participant>& all) {
  out.varint(all.size());
  for (const auto& p : all) {
    put_record_ref(out, p.intent);
    out.varint(to_number(p.context));
    out.varint(p.id);
  }
}

std::vector<participant> read_participants(wire::reader& in) {
  std::vector<participant> all;
  for (auto left = in.varint(); left > 0; --left) all.push_back({read_record_ref(in), static_cast<stored_id>(in.varint()), in.varint()});
  return all;
}

void encode_message(const stored_message& m, wire::writer& out, const type_catalog& types) {
  put_message_id(out, m.ref.id);
  put_message(out, m, alone, types);
}

void encode_message(const stored_message& m, std::string& out, const type_catalog& types) {
  wire::writer whole;
  encode_message(m, whole, types);
  out.append(whole.view());
}

stored_message decode_message(wire::reader& in, const type_catalog& types) {
  const auto id = read_message_id(in);
  auto m = read_whole_message(in, nobody, types);
  m.ref.id = id;
  return m;
}

std::string encode_dead_letter(const dead_letter& d, const type_catalog& types) {
  wire::writer out;
  encode_message(d.message, out, types);
  out.bytes(d.error);
  out.varint(d.attempts);
  out.varint(static_cast<std::uint64_t>(d.at.ms));
  out.byte(static_cast<char>(d.was));
  if (d.was == dead_letter_kind::request) put_request(out, d);
  return out.str();
}

dead_letter decode_dead_letter(std::string_view bytes, const type_catalog& types) {
  wire::reader in(bytes);
  dead_letter d;
  d.message = decode_message(in, types);
  d.error = in.bytes();
  d.attempts = static_cast<std::uint32_t>(in.varint());
  d.at.ms = static_cast<std::int64_t>(in.varint());
  const auto was = in.byte();
  if (was > static_cast<std::uint8_t>(dead_letter_kind::ask)) throw decode_error("a dead letter is of an unknown kind");
  d.was = static_cast<dead_letter_kind>(was);
  if (d.was == dead_letter_kind::request) read_request(in, d);
  return d;
}

void encode_body(const journal_record& r, wire::writer& out, const type_catalog& types) {
  const auto has_request = [](const stored_message& m) { return static_cast<bool>(m.call); };
  out.reserve(std::ranges::any_of(r.messages, has_request) ? 2048 : 512);
  const auto own = bearer_of(r);
  const auto flags = differences(own, {r.subject, r.subject, no_trace, no_principal});
  out.varint(flags);
  out.varint(static_cast<std::uint64_t>(r.at.ms));
  put_address(out, r.subject, types);
  put_differences(out, flags, own, types);
  out.varint(r.previous);
  out.varint(r.version);
  out.varint(r.causation);
  // Writes the tag of a part; its content follows.
  const auto tagged = [&](part p) -> wire::writer& {
    out.byte(static_cast<char>(p));
    return out;
  };
  for (const auto& e : r.events) encode_value(e, tagged(part_event));
  for (const auto& m : r.messages) put_message(tagged(part_message), m, own, types);
  for (const auto& c : r.consumed) put_ref(tagged(part_consumed), c, types);
  for (const auto& p : r.participant_steps) put_record_ref(tagged(part_participant_step), p);
  for (const auto& [due, id] : r.fired) {
    tagged(part_fired).varint(static_cast<std::uint64_t>(due));
    put_message_id(out, id);
  }
  if (r.intent) put_intent(tagged(part_intent), *r.intent, own, types);
  if (r.idempotency) put_key(tagged(r.idempotency->is_of_import ? part_import_line : part_idempotency), *r.idempotency);
  if (r.dead_lettered) tagged(part_dead_lettered).bytes(encode_dead_letter(*r.dead_lettered, types));
  for (const auto id : r.dead_letters_removed) tagged(part_dead_letters_removed).varint(id);
  if (r.arrived_from) tagged(part_arrived_from).varint(*r.arrived_from);
  for (const auto& t : r.cancelled) {
    tagged(part_cancelled).varint(static_cast<std::uint64_t>(t.due_ms));
    put_ref(out, t.ref, types);
  }
  if (r.scheduled) {
    tagged(part_scheduled).bytes(r.scheduled->name);
    out.varint(static_cast<std::uint64_t>(r.scheduled->due.ms));
  }
  for (const auto& cause : r.causes) put_record_ref(tagged(part_cause), cause);
  if (r.commit_decision) put_transaction_id(tagged(part_commit_decision), *r.commit_decision);
  if (r.coordinator) put_record_ref(tagged(part_coordinator), *r.coordinator);
  if (r.is_asked()) tagged(part_caller_span).fixed64(r.caller_span);
  if (!r.answer.empty()) tagged(part_answer).bytes(r.answer);
  if (!r.participants.empty()) put_participants(tagged(part_participants), r.participants);
  if (r.intent && r.seed) put_seed(tagged(part_seed), r.seed);
  if (r.is_by_owner) tagged(part_by_owner);
  if (r.is_failure) tagged(part_failure);
  tagged(part_end);
}

std::string encode_body(const journal_record& r, const type_catalog& types) {
  wire::writer out;
  encode_body(r, out, types);
  return out.str();
}

journal_record decode_body(std::uint64_t sequence, std::uint16_t partition, std::string_view body, const type_catalog& types) {
  wire::reader in(body);
  journal_record r;
  r.sequence = sequence;
  r.partition = partition;
  read_before_parts(r, in, types);
  for (auto which = in.byte(); which != part_end; which = in.byte()) read_part(r, which, in, bearer_of(r), types);
  // The ids of the messages are not in the body, because the body is encoded before the record's sequence is allocated. So they are set
  // here.
  std::uint32_t index = 0;
  for (auto& m : r.messages) {
    m.ref.id = {sequence, ++index};
    if (m.causation == 0) m.causation = sequence;
  }
  return r;
}

void put_foreign_record(wire::writer& out, const journal_record& r, const type_catalog& types) {
  out.varint(r.shard);
  out.varint(r.sequence);
  out.varint(r.partition);
  out.bytes(encode_body(r, types));
}

record_ptr read_foreign_record(wire::reader& in, const type_catalog& types) {
  const auto shard = static_cast<shard_id>(in.varint());
  const auto sequence = in.varint();
  const auto partition = static_cast<std::uint16_t>(in.varint());
  auto r = std::make_shared<journal_record>(decode_body(sequence, partition, in.bytes(), types));
  r->shard = shard;
  return r;
}

// Events are the first parts of a record, so decoding can stop at the first part of another kind.
[[gnu::flatten]] record_head decode_head(std::uint64_t sequence, std::string_view body, const type_catalog& types) {
  wire::reader in(body);
  struct {
    struct {
      std::uint16_t context;
      std::uint64_t id;
      std::string_view key;
    } subject, correlation;
    trace_context trace;
    timestamp at;
    std::uint64_t previous, version, causation;
    crema::principal principal;
  } r;
  read_before_parts(r, in, types);
  record_head head{sequence,           0,           r.subject.context, r.subject.id,           r.at,
                   std::move(r.trace), r.causation, in.rest(),         std::move(r.principal), r.previous};
  for (; in.byte() == part_event; ++head.events) {
    in.bytes();  // as encode_value writes it: name, version, fields
    in.varint();
    in.bytes();
  }
  head.encoded.remove_suffix(in.rest().size() + 1);
  return head;
}

value decode_next_event(std::string_view& encoded, const type_catalog& types) {
  wire::reader in(encoded);
  if (in.byte() != part_event) throw decode_error("a journal record is damaged: it contains fewer events than expected");
  auto decoded = decode_value(in, types);
  encoded = in.rest();
  return decoded;
}

std::vector<record_ref> dependencies_of(const journal_record& r) {
  auto all = r.causes;
  if (r.arrived_from) all.push_back({*r.arrived_from, r.messages.back().first_id.sequence});
  if (r.coordinator) all.push_back(*r.coordinator);
  if (r.commit_decision) all.insert(all.end(), r.participant_steps.begin(), r.participant_steps.end());
  if (r.intent && r.intent->transaction)
    all.insert(all.end(), {r.intent->reservation, {r.intent->transaction->shard, r.intent->transaction->epoch}});
  return all;
}

std::uint16_t partition_of(const address& a, std::uint16_t partitions, shard_id shards) noexcept {
  const auto n = a.key.empty() ? a.id / shards : XXH3_64bits(a.key.data(), a.key.size());
  return static_cast<std::uint16_t>(n % partitions);
}

std::uint64_t checksum(std::string_view bytes, std::uint64_t seed) noexcept {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace crema::storage
