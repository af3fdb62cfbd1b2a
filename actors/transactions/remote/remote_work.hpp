#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::actors {

/// Notes that a transaction holds shared locks in a shard other than its coordinator's. These locks exist only in that shard's memory, so
/// the coordinator must validate them before it commits.
struct remote_read {
  shard_id shard = 0;
  std::int64_t participation = 0;  ///< changes if that shard loses the locks, for example in a failover (see transaction::participation)
  std::uint16_t context = 0;       ///< the context of one of the locks, to name the participant in an error
};

/// What a shard knows about a transaction's intents and reads outside the coordinator's shard. Each reply carries this information towards
/// the coordinator.
struct remote_work {
  /// The bits of `reference_use`. Their values are FROZEN (must never change), because they are sent between shards.
  static constexpr std::uint8_t reads_snapshot = 1, changes_reference_data = 2;

  std::set<storage::participant> intents = {};
  std::vector<remote_read> reads = {};
  /// How the transaction has used reference data. If it has both read a snapshot of that data and changed that data, write skew is
  /// possible. The transaction then runs again, and locks the data that it looks up.
  std::uint8_t reference_use = 0;
};

}  // namespace crema::actors
