#include "recovery/protocol/recovery_message.hpp"

namespace crema::actors {

std::string greeting_reply::encode() const {
  std::string bytes;
  known.encode(bytes);
  wire::put_varint(bytes, next_sequence);
  return bytes;
}

greeting_reply greeting_reply::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {storage::lineage::decode(in), in.varint()};
}

std::string recovery_inquiry::encode() const {
  wire::writer out;
  out.varint(fork);
  out.varint(position);
  return out.str();
}

recovery_inquiry recovery_inquiry::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {in.varint(), in.varint()};
}

std::string recovery_piece::encode() const {
  wire::writer out;
  out.varint(next);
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

recovery_piece recovery_piece::decode(std::string_view bytes) {
  wire::reader in(bytes);
  recovery_piece m{in.varint()};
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
