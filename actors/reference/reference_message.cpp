#include "actors/reference/reference_message.hpp"

#include "core/encoding/codec.hpp"

namespace crema::actors {

std::string reference_message::encode() const {
  wire::writer out;
  for (shard_id owner = 0; owner < versions.size(); ++owner) {
    out.varint(versions[owner].number);
    out.fixed64(versions[owner].hash);
    out.byte(diverged.contains(owner));
    out.bytes(changes.contains(owner) ? changes.at(owner).encode() : std::string());
  }
  return out.str();
}

reference_message reference_message::decode(std::string_view bytes) {
  wire::reader in(bytes);
  reference_message m;
  for (shard_id owner = 0; !in.done(); ++owner) {
    m.versions.push_back({in.varint(), in.fixed64()});
    if (in.byte() != 0) m.diverged.insert(owner);
    if (const auto delta = in.bytes(); !delta.empty()) m.changes.emplace(owner, storage::reference_delta::decode(delta));
  }
  return m;
}

}  // namespace crema::actors
