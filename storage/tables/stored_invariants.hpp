// The checkpoint of a shard's invariants, which is stored under invariants_key(). Format: docs/internals/formats/tables.md.
//
// An invariant is a pair of sums that must be equal once all messages are delivered, such as the amounts ordered and the amounts paid.
// Events add their amounts to these sums.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/reports/invariant_sums.hpp"
#include "storage/layout/shard_map.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct stored_invariants {
  /// An event in one shard may have an amount that belongs to an invariant's sums in another shard. This struct records how far such
  /// amounts have been exchanged between this shard and one other shard.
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

/// Returns the required size of stored_invariants::peers. That is the number of shards if one shard may record an amount that another shard
/// must count, and otherwise 0.
shard_id invariant_peers(const system_declaration& system, shard_position in) noexcept;

/// An event in the shard `recorder` adds an amount to the invariant's sums for the aggregate `id`. Returns the shard that keeps those sums,
/// which is the shard of that aggregate.
inline shard_id counting_shard(const shard_map& shards, const invariant_declaration& invariant, const invariant_entry& entry,
                               std::uint64_t id, shard_id recorder) {
  return entry.id || invariant.spans_microservices ? shards.of(invariant.context, id) : recorder;
}

}  // namespace crema::storage
