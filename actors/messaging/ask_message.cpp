#include "actors/messaging/ask_message.hpp"

#include "core/encoding/reply_codec.hpp"

namespace crema::actors {

std::string ask_message::encode() const {
  wire::writer out;
  out.varint(next_sequence);
  for (const auto& i : items) {
    out.byte(static_cast<char>(i.is));
    for (const auto n : {i.ask.epoch, i.ask.number, i.number}) out.varint(n);
    out.bytes(i.body);
  }
  return out.str();
}

ask_message ask_message::decode(std::string_view bytes) {
  wire::reader in(bytes);
  ask_message m{in.varint()};
  while (!in.done()) m.items.push_back({static_cast<kind>(in.byte()), {in.varint(), in.varint()}, in.varint(), std::string(in.bytes())});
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
  for (const auto n : {ask.chain, ask.origin, ask.path}) out.fixed64(n);
  out.byte(ask.continues_work);
  out.byte(static_cast<bool>(ask.undo_command));
  if (ask.undo_command) encode_value(ask.undo_command, out);
  return out.str();
}

void decode_ask(std::string_view body, const type_catalog& types, delivery& into) {
  wire::reader in(body);
  copy_message(into, storage::decode_message(in, types));
  auto& ask = into.as<delivery::ask>();
  for (auto* const n : {&ask.chain, &ask.origin, &ask.path}) *n = in.fixed64();
  ask.continues_work = in.byte() != 0;
  if (in.byte() != 0) ask.undo_command = decode_value(in, types);
}

std::string encode_reply(const ask_reply& reply, const storage::hold* step, const type_catalog& types) {
  if (reply.refused) {
    std::string out(1, '\1');
    put_rejection(out, *reply.refused);
    return out;
  }
  wire::writer out;
  out.byte(0);
  put_reply(out, reply.answer, types);
  out.varint(reply.causes.size());
  for (const auto& cause : reply.causes) {
    out.varint(cause.shard);
    out.varint(cause.sequence);
  }
  if (step != nullptr)
    for (const auto& m : step->messages)
      if (step->leaves_to_asker(m)) storage::encode_message(m, out, types);
  return out.str();
}

ask_reply decode_reply(std::string_view body, const type_catalog& types, std::vector<storage::stored_message>& messages) {
  wire::reader in(body);
  if (in.byte() != 0) return {.refused = read_rejection(in)};
  ask_reply reply{.answer = read_reply(in, types)};
  for (auto left = in.varint(); left > 0; --left) reply.causes.push_back({static_cast<shard_id>(in.varint()), in.varint()});
  while (!in.done()) messages.push_back(storage::decode_message(in, types));
  return reply;
}

}  // namespace crema::actors
