#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::actors {

/// The shared locks of a transaction in one shard other than its coordinator's. They exist only in that shard's memory.
struct remote_read {
  shard_id shard = 0;
  std::int64_t participation = 0;  ///< see chain::participation
  std::uint16_t context = 0;       ///< of one of the locks, to name the participant in an error
};

/// What a shard knows of a transaction's work outside the coordinator's shard. Each reply carries it towards the coordinator.
struct remote_work {
  /// FROZEN: these bits pass between shards.
  static constexpr std::uint8_t reads_snapshot = 1, changes_reference_data = 2;

  std::set<storage::participant> intents = {};
  std::vector<remote_read> reads = {};
  /// What any decision has done with reference data. A transaction with both bits must run again, and lock what it looks up.
  std::uint8_t reference_use = 0;
};

}  // namespace crema::actors
