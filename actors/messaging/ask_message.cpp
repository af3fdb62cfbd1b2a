#include "actors/messaging/ask_message.hpp"

#include "actors/transactions/chain.hpp"
#include "core/encoding/reply_codec.hpp"

namespace crema::actors {

namespace {

template <class Refs>
void put_record_refs(wire::writer& out, const Refs& refs) {
  out.varint(refs.size());
  for (const auto& ref : refs) {
    out.varint(ref.shard);
    out.varint(ref.sequence);
  }
}

void read_record_refs(wire::reader& in, std::vector<storage::record_ref>& into) {
  for (auto left = in.varint(); left > 0; --left) into.push_back({static_cast<shard_id>(in.varint()), in.varint()});
}

}  // namespace

std::string ask_message::encode() const {
  wire::writer out;
  out.varint(next_sequence);
  for (const auto& i : items) {
    out.byte(static_cast<char>(i.is));
    storage::put_chain_id(out, i.chain);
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
                       storage::read_chain_id(in),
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
  m.causation = 0;  // sequences of this shard mean nothing there
  wire::writer out;
  storage::encode_message(m, out, types);
  for (const auto n : {ask.asker_span, ask.origin}) out.fixed64(n);
  out.varint(d.sender.bits);
  out.byte(ask.continues_work);
  const auto& [began_ms, number, shard] = ask.chain->age;
  for (const auto n : {static_cast<std::uint64_t>(began_ms), number, std::uint64_t{shard}}) out.varint(n);
  out.varint(to_number(types.contexts[ask.chain->root.context]));
  out.varint(ask.chain->root.id);
  return out.str();
}

chain_head decode_ask(std::string_view body, const type_catalog& types, delivery& into) {
  wire::reader in(body);
  copy_message(into, storage::decode_message(in, types));
  auto& ask = into.as<delivery::ask>();
  for (auto* const n : {&ask.asker_span, &ask.origin}) *n = in.fixed64();
  into.sender.bits = in.varint();
  ask.continues_work = in.byte() != 0;
  return {{static_cast<std::int64_t>(in.varint()), in.varint(), static_cast<shard_id>(in.varint())},
          {index_of_context(types, in.varint()), in.varint(), {}}};
}

std::string encode_reply(const ask_reply& reply, const std::set<storage::record_ref>& intents, const type_catalog& types) {
  wire::writer out;
  put_record_refs(out, intents);
  out.byte(reply.refused.has_value());
  if (reply.refused) {
    auto whole = out.str();
    put_rejection(whole, *reply.refused);
    return whole;
  }
  put_reply(out, reply.answer, types);
  put_record_refs(out, reply.causes);
  out.byte(reply.marked);
  return out.str();
}

ask_reply decode_reply(std::string_view body, const type_catalog& types, std::vector<storage::record_ref>& intents) {
  wire::reader in(body);
  read_record_refs(in, intents);
  if (in.byte() != 0) return {.refused = read_rejection(in)};
  ask_reply reply{.answer = read_reply(in, types)};
  read_record_refs(in, reply.causes);
  reply.marked = in.byte() != 0;
  return reply;
}

}  // namespace crema::actors
