#include "storage/tables/stored_invariants.hpp"

#include <algorithm>

#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

shard_id invariant_peers(const system_declaration& system, shard_position in) noexcept {
  return in.shards > 1 && std::ranges::any_of(system.invariants, &invariant_declaration::may_cross_shards) ? in.shards : 0;
}

std::optional<stored_invariants> stored_invariants::read(const snapshot& s, const system_declaration& system) {
  const auto bytes = s.get(table::meta, invariants_key());
  if (!bytes) return std::nullopt;
  wire::reader in(*bytes);
  stored_invariants invariants{in.varint(), {wire::unzigzag(in.varint())}};
  if (in.rest().starts_with('\0')) {  // marks the peers; the sums begin with a non-zero length instead
    in.byte();
    for (auto left = in.varint(); left > 0; --left) invariants.peers.push_back({in.varint(), in.varint()});
  }
  invariants.sums = in.rest();
  if (invariants.peers.size() != invariant_peers(system, read_shard_position(s))) return std::nullopt;
  return invariants;
}

std::string stored_invariants::encode() const {
  std::string out;
  wire::put_varint(out, position);
  wire::put_varint(out, wire::zigzag(at.ms));
  if (!peers.empty()) wire::put_varint(out.append(1, '\0'), peers.size());
  for (const auto& p : peers) {
    wire::put_varint(out, p.position);
    wire::put_varint(out, p.amounts_end);
  }
  return out.append(sums);
}

}  // namespace crema::storage
