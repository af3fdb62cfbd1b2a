#include "actors/reference/reference_message.hpp"

#include "core/encoding/codec.hpp"

namespace crema::actors {

namespace {

void write_position(wire::writer& out, const std::optional<storage::reference_position>& position) {
  out.varint(position ? position->changed_in : 0);
  if (!position) return;
  out.varint(to_number(position->context));
  out.varint(position->id);
}

std::optional<storage::reference_position> read_position(wire::reader& in) {
  const auto changed_in = in.varint();
  if (changed_in == 0) return std::nullopt;
  return storage::reference_position{changed_in, static_cast<stored_id>(in.varint()), in.varint()};
}

}  // namespace

std::string reference_message::encode() const {
  wire::writer out;
  out.varint(valid_up_to);
  out.varint(in_flight.size());
  for (const auto& [transaction, row] : in_flight) {
    storage::put_transaction_id(out, transaction);
    for (const auto tag : {row.by_id, row.by_key, row.among_all}) out.fixed64(tag);
  }
  for (shard_id owner = 0; owner < versions.size(); ++owner) {
    out.varint(versions[owner].number);
    out.fixed64(versions[owner].hash);
    out.byte(diverged.contains(owner));
    write_position(out, wanted.contains(owner) ? std::optional(wanted.at(owner)) : std::nullopt);
    const auto piece = changes.find(owner);
    out.bytes(piece != changes.end() ? piece->second.delta.encode() : std::string());
    if (piece == changes.end()) continue;
    write_position(out, piece->second.from);
    write_position(out, piece->second.next);
  }
  return out.str();
}

reference_message reference_message::decode(std::string_view bytes) {
  wire::reader in(bytes);
  reference_message m{.valid_up_to = in.varint()};
  for (auto left = in.varint(); left > 0; --left)
    m.in_flight.push_back({storage::read_transaction_id(in), {in.fixed64(), in.fixed64(), in.fixed64()}});
  for (shard_id owner = 0; !in.done(); ++owner) {
    m.versions.push_back({in.varint(), in.fixed64()});
    if (in.byte() != 0) m.diverged.insert(owner);
    if (const auto position = read_position(in)) m.wanted.emplace(owner, *position);
    if (const auto delta = in.bytes(); !delta.empty())
      m.changes.emplace(owner, storage::reference_piece{storage::reference_delta::decode(delta), read_position(in), read_position(in)});
  }
  return m;
}

}  // namespace crema::actors
