#include "actors/network/journal_message.hpp"

#include "core/encoding/wire.hpp"

namespace crema::actors {

std::string journal_request::encode() const {
  wire::writer out;
  for (const auto n : {static_cast<std::uint64_t>(reader), position, round, digest}) out.varint(n);
  out.byte(waits);
  return out.str();
}

journal_request journal_request::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {static_cast<journal_reader_id>(in.varint()), in.varint(), in.varint(), in.varint(), in.byte() != 0};
}

void journal_piece::add(std::uint64_t sequence, std::uint16_t partition, std::string_view body) {
  wire::put_varint(records, sequence);
  wire::put_varint(records, partition);
  wire::put_bytes(records, body);
}

std::vector<storage::record_ptr> journal_piece::decode_records(shard_id source, const type_catalog& types) const {
  std::vector<storage::record_ptr> all;
  for (wire::reader in(records); !in.done();) {
    const auto sequence = in.varint();
    const auto partition = static_cast<std::uint16_t>(in.varint());
    auto r = std::make_shared<storage::journal_record>(storage::decode_body(sequence, partition, in.bytes(), types));
    r->shard = source;
    all.push_back(std::move(r));
  }
  return all;
}

std::string journal_piece::encode() const {
  wire::writer out;
  for (const auto n : {static_cast<std::uint64_t>(reader), position, round, next, end}) out.varint(n);
  out.bytes(records);
  out.byte(is_waiting);
  return out.str();
}

journal_piece journal_piece::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {static_cast<journal_reader_id>(in.varint()),
          in.varint(),
          in.varint(),
          in.varint(),
          in.varint(),
          std::string(in.bytes()),
          in.byte() != 0};
}

}  // namespace crema::actors
