#include "actors/network/requests/request_envelope.hpp"

#include "core/encoding/wire.hpp"

namespace crema::actors {

namespace {

template <class Enum>
Enum read_enum(wire::reader& in, Enum last) {
  const auto number = in.varint();
  if (number > static_cast<std::uint64_t>(last)) throw decode_error("a request is of a kind that this version does not know");
  return static_cast<Enum>(number);
}

}  // namespace

std::string request_envelope::encode() const {
  constexpr std::size_t header_bytes = 48;  // the usual size, to reserve memory
  std::string out;
  out.reserve(header_bytes + stamp.size() + payload.size());
  const auto put = [&out](auto... numbers) { (wire::put_varint(out, static_cast<std::uint64_t>(numbers)), ...); };
  const auto& h = header;
  put(is, h.kind, h.repeats, h.to, h.from);
  wire::put_fixed64(out, h.session);
  put(h.number, h.attempt, h.term, h.receiver_session, h.oldest_open, h.time_left_ms, h.needs_key, progress);
  wire::put_bytes(out, stamp);
  out.append(payload);
  return out;
}

request_envelope request_envelope::decode(std::string_view bytes) {
  wire::reader in(bytes);
  request_envelope e;
  auto& h = e.header;
  e.is = read_enum(in, type::decline);
  h.kind = read_enum(in, static_cast<message_kind>(message_kind_count - 1));
  h.repeats = read_enum(in, repetition::at_most_once);
  for (auto* const shard : {&h.to, &h.from}) *shard = static_cast<shard_id>(in.varint());
  h.session = in.fixed64();
  for (auto* const number : {&h.number, &h.attempt, &h.term, &h.receiver_session, &h.oldest_open}) *number = in.varint();
  h.time_left_ms = static_cast<std::uint32_t>(in.varint());
  h.needs_key = in.varint() != 0;
  e.progress = read_enum(in, completion::not_done);
  e.stamp = in.bytes();
  e.payload = in.rest();
  return e;
}

}  // namespace crema::actors
