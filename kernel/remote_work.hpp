#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/layout/record.hpp"

namespace crema::kernel {

/// Notes that a transaction holds shared locks in a shard other than its coordinator's. These locks exist only in that shard's memory, so
/// the coordinator must validate them before it commits.
struct remote_read {
  shard_id shard = 0;
  std::int64_t participation = 0;  ///< changes if that shard loses the locks, for example in a failover (see transaction::participation)
  std::uint16_t context = 0;       ///< the context of one of the locks, to name the participant in an error

  bool is_same(const remote_read& other) const noexcept { return shard == other.shard && participation == other.participation; }
};

/// What a shard knows about a transaction's intents and reads outside the coordinator's shard. Each reply carries this information towards
/// the coordinator.
struct remote_work {
  std::set<storage::participant> intents = {};  ///< the stored intents
  std::vector<remote_read> reads = {};
  std::set<storage::transaction_id> predecessors = {};  ///< see transaction::predecessors
};

}  // namespace crema::kernel
