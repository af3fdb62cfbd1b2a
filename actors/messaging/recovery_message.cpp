#include "actors/messaging/recovery_message.hpp"

namespace crema::actors {

std::string recovery_message::encode() const {
  std::string head(1, static_cast<char>(is));
  known.encode(head);
  wire::writer out;
  out.raw(head);
  for (const auto n : {fork, position, next}) out.varint(n);
  out.varint(verdicts.size());
  for (const auto& [chain, sequence] : verdicts) {
    storage::put_chain_id(out, chain);
    out.varint(sequence);
  }
  out.varint(messages.size());
  for (const auto& [context, encoded] : messages) {
    out.varint(to_number(context));
    out.bytes(encoded);
  }
  for (const auto& [key, item] : open_items) {
    out.bytes(key);
    out.bytes(item);
  }
  return out.str();
}

recovery_message recovery_message::decode(std::string_view bytes) {
  wire::reader in(bytes);
  recovery_message m{static_cast<kind>(in.byte()), storage::lineage::decode(in), in.varint(), in.varint(), in.varint()};
  for (auto left = in.varint(); left > 0; --left) {
    const auto chain = storage::read_chain_id(in);
    m.verdicts.emplace_back(chain, in.varint());
  }
  for (auto left = in.varint(); left > 0; --left) {
    const auto context = static_cast<stored_id>(in.varint());
    m.messages.emplace(context, in.bytes());
  }
  while (!in.done()) {
    const auto key = in.bytes();
    m.open_items.emplace_back(key, in.bytes());
  }
  return m;
}

}  // namespace crema::actors
