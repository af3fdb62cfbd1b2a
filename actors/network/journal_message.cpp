#include "actors/network/journal_message.hpp"

#include <initializer_list>

#include "core/encoding/wire.hpp"

namespace crema::actors {

namespace {

std::string as_varints(std::initializer_list<std::uint64_t> numbers) {
  wire::writer out;
  for (const auto n : numbers) out.varint(n);
  return out.str();
}

}  // namespace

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
  for (const auto n : {position, next, end}) out.varint(n);
  out.bytes(records);
  out.byte(will_notify);
  return out.str();
}

journal_piece journal_piece::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {in.varint(), in.varint(), in.varint(), std::string(in.bytes()), in.byte() != 0};
}

std::string journal_request::encode() const { return as_varints({static_cast<std::uint64_t>(reader), position, digest}); }

journal_request journal_request::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {static_cast<journal_reader_id>(in.varint()), in.varint(), in.varint()};
}

std::string event_notice::encode() const { return as_varints({static_cast<std::uint64_t>(reader)}) + piece.encode(); }

event_notice event_notice::decode(std::string_view bytes) {
  wire::reader in(bytes);
  return {static_cast<journal_reader_id>(in.varint()), journal_piece::decode(in.rest())};
}

std::string amounts_counted::encode() const { return as_varints({position}); }

amounts_counted amounts_counted::decode(std::string_view bytes) { return {wire::reader(bytes).varint()}; }

std::string amounts_notice::encode() const { return as_varints({before}); }

amounts_notice amounts_notice::decode(std::string_view bytes) { return {wire::reader(bytes).varint()}; }

}  // namespace crema::actors
