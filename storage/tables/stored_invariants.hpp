// The checkpoint of a shard's invariants, under invariants_key(). Format: docs/formats/tables.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/queries/invariant_sums.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct stored_invariants {
  /// The progress of the exchange of amounts between this shard and one other shard.
  struct peer {
    std::uint64_t position = 1;     ///< this shard has counted the peer's records before this sequence
    std::uint64_t amounts_end = 0;  ///< this shard's records from this sequence on have no amount for the peer
  };

  std::uint64_t position = 1;  ///< this shard's records before this sequence are counted
  timestamp at{};              ///< the time of the last counted event
  std::vector<peer> peers{};   ///< indexed by shard; empty unless amounts may cross shards
  std::string sums{};          ///< the output of invariant_sums::encode()

  /// Returns nullopt if there is no checkpoint, or if its number of peers does not fit the system. Throws storage_error or decode_error.
  static std::optional<stored_invariants> read(const snapshot& s, const system_declaration& system);
  std::string encode() const;
};

/// Returns the number of shards if an invariant may have amounts that another shard must count, and otherwise 0.
shard_id invariant_peers(const system_declaration& system, shard_position in) noexcept;

/// Returns the shard that counts an amount that the shard `recorder` has recorded. That is the shard of the aggregate under whose id the
/// amount is counted.
inline shard_id counting_shard(const shard_map& shards, const invariant_declaration& invariant, const invariant_entry& entry,
                               std::uint64_t id, shard_id recorder) {
  return entry.id || invariant.spans_microservices ? shards.of(invariant.context, id) : recorder;
}

}  // namespace crema::storage
