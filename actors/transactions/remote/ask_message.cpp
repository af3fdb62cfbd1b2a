#include "actors/transactions/remote/ask_message.hpp"

#include "core/encoding/reply_codec.hpp"
#include "kernel/transaction.hpp"

namespace crema::actors {

using kernel::decision_id;
using kernel::transaction_age;

namespace {

void put_record_refs(wire::writer& out, const std::vector<storage::record_ref>& refs) {
  out.varint(refs.size());
  for (const auto& ref : refs) {
    out.varint(ref.shard);
    out.varint(ref.sequence);
  }
}

void read_record_refs(wire::reader& in, std::vector<storage::record_ref>& into) {
  for (auto left = in.varint(); left > 0; --left) into.push_back({static_cast<shard_id>(in.varint()), in.varint()});
}

void put_age(wire::writer& out, const transaction_age& age) {
  for (const auto n : {static_cast<std::uint64_t>(age.began_ms), age.number, std::uint64_t{age.shard}}) out.varint(n);
}

transaction_age read_age(wire::reader& in) {
  return {static_cast<std::int64_t>(in.varint()), in.varint(), static_cast<shard_id>(in.varint())};
}

void put_decision(wire::writer& out, const decision_id& d, const type_catalog& types) {
  out.fixed64(d.span);
  out.varint(to_number(types.contexts[d.context]));
  out.varint(d.aggregate);
}

decision_id read_decision(wire::reader& in, const type_catalog& types) {
  return {in.fixed64(), index_of_context(types, in.varint()), in.varint()};
}

// Writes the list of aggregates whose asks led to an ask, in the order of asking. The transaction's coordinator comes first.
void put_path(wire::writer& out, const decision_path& path, const type_catalog& types) {
  if (path.asker) put_path(out, *path.asker, types);
  put_decision(out, path.last, types);
}

}  // namespace

std::string server_incarnation::encode() const {
  wire::writer out;
  out.fixed64(number);
  return out.str();
}

server_incarnation server_incarnation::decode(std::string_view bytes) { return {wire::reader(bytes).fixed64()}; }

std::string ask_message::encode() const {
  wire::writer out;
  out.varint(next_sequence);
  for (const auto& i : items) {
    out.byte(static_cast<char>(i.is));
    storage::put_transaction_id(out, i.transaction);
    for (const auto n : {i.number, i.ask.epoch, i.ask.number, i.server}) out.varint(n);
    out.bytes(i.body);
  }
  return out.str();
}

ask_message ask_message::decode(std::string_view bytes) {
  wire::reader in(bytes);
  ask_message m{in.varint()};
  while (!in.done())
    m.items.push_back({static_cast<kind>(in.byte()),
                       storage::read_transaction_id(in),
                       in.varint(),
                       {in.varint(), in.varint()},
                       in.varint(),
                       std::string(in.bytes())});
  return m;
}

std::string encode_ask(const delivery& d, const type_catalog& types) {
  const auto& ask = d.as<delivery::ask>();
  storage::stored_message m;
  copy_message(m, d);
  m.ref.where.context = m.to.context;
  m.causation = 0;  // a sequence of this shard would be meaningless in the receiving shard
  wire::writer out;
  storage::encode_message(m, out, types);
  for (const auto n : {ask.caller_span, ask.origin}) out.fixed64(n);
  out.varint(d.sender.bits);
  out.byte(d.uses_stored_data);
  out.byte(ask.continues_work);
  out.byte(d.forbids_overlap);
  out.byte(d.was_deadlocked);
  put_age(out, ask.transaction->age);
  put_path(out, *ask.asker, types);
  return out.str();
}

transaction_head decode_ask(std::string_view body, const type_catalog& types, delivery& into) {
  wire::reader in(body);
  copy_message(into, storage::decode_message(in, types));
  auto& ask = into.as<delivery::ask>();
  for (auto* const n : {&ask.caller_span, &ask.origin}) *n = in.fixed64();
  into.sender.bits = in.varint();
  into.uses_stored_data = in.byte() != 0;
  ask.continues_work = in.byte() != 0;
  into.forbids_overlap = in.byte() != 0;
  into.was_deadlocked = in.byte() != 0;
  const auto age = read_age(in);
  const auto coordinator = read_decision(in, types);
  ask.asker = std::make_shared<const decision_path>(decision_path{coordinator, nullptr});
  while (!in.done()) ask.asker = std::make_shared<const decision_path>(decision_path{read_decision(in, types), ask.asker});
  return {age, {coordinator.context, coordinator.aggregate, {}}};
}

std::string encode_reply(const ask_reply& reply, const remote_work& work, const type_catalog& types) {
  wire::writer out;
  storage::put_participants(out, {work.intents.begin(), work.intents.end()});
  out.varint(work.reads.size());
  for (const auto& read : work.reads) {
    out.varint(read.shard);
    out.fixed64(static_cast<std::uint64_t>(read.participation));
    out.varint(to_number(types.contexts[read.context]));
  }
  out.varint(work.predecessors.size());
  for (const auto& id : work.predecessors) storage::put_transaction_id(out, id);
  out.byte(reply.tentative.token != 0);
  if (reply.tentative.token != 0) {
    out.fixed64(reply.tentative.token);
    out.varint(reply.tentative.from.id);
    out.bytes(reply.tentative.from.key);
  }
  out.byte(reply.rejected.has_value());
  if (reply.rejected) {
    auto whole = out.str();
    put_rejection(whole, *reply.rejected);
    return whole;
  }
  put_reply(out, reply.answer, types);
  put_record_refs(out, reply.causes);
  out.byte(reply.marked);
  out.byte(reply.uses_stored_data);
  return out.str();
}

ask_reply decode_reply(std::string_view body, const type_catalog& types, remote_work& work) {
  wire::reader in(body);
  for (const auto& p : storage::read_participants(in)) work.intents.insert(p);
  for (auto left = in.varint(); left > 0; --left)
    work.reads.push_back(
        {static_cast<shard_id>(in.varint()), static_cast<std::int64_t>(in.fixed64()), index_of_context(types, in.varint())});
  for (auto left = in.varint(); left > 0; --left) work.predecessors.insert(storage::read_transaction_id(in));
  ask_reply reply;
  if (in.byte() != 0) reply.tentative = {in.fixed64(), 0, {0, in.varint(), std::string(in.bytes())}};
  if (in.byte() != 0) {
    reply.rejected = read_rejection(in);
    return reply;
  }
  reply.answer = read_reply(in, types);
  read_record_refs(in, reply.causes);
  reply.marked = in.byte() != 0;
  reply.uses_stored_data = in.byte() != 0;
  return reply;
}

std::string encode_participants(const std::vector<storage::participant>& all) {
  wire::writer out;
  storage::put_participants(out, all);
  return out.str();
}

std::vector<storage::participant> decode_participants(std::string_view body) {
  wire::reader in(body);
  return storage::read_participants(in);
}

std::string encode_waits(const decision_waits& waits, const type_catalog& types) {
  wire::writer out;
  for (const auto& [waiter, holder] : waits)
    for (const auto& d : {waiter, holder}) put_decision(out, d, types);
  return out.str();
}

decision_waits decode_waits(std::string_view body, const type_catalog& types) {
  decision_waits all;
  for (wire::reader in(body); !in.done();) all.insert({read_decision(in, types), read_decision(in, types)});
  return all;
}

std::string encode_probe(const deadlock_probe& probe) {
  wire::writer out;
  out.fixed64(probe.search);
  for (const auto& id : {probe.origin, probe.youngest}) storage::put_transaction_id(out, id);
  put_age(out, probe.youngest_age);
  return out.str();
}

deadlock_probe decode_probe(std::string_view body) {
  wire::reader in(body);
  return {in.fixed64(), storage::read_transaction_id(in), storage::read_transaction_id(in), read_age(in)};
}

}  // namespace crema::actors
