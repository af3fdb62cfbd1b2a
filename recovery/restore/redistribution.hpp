// Reshards records during a restore: it merges all old shards into one journal, and then splits that journal into the new shards.
//
// Aggregates that interact stay in the same shard. If an aggregate's context declares a placement (a field that selects the shard), that
// field decides. Otherwise the aggregate goes to the shard of a related aggregate: an aggregate with the same id, such as the order of a
// payment, or the aggregate at which the work began. So the participants of a transaction mostly stay with their caller. If there is no
// related aggregate, the aggregate's id decides.
//
// The first node that starts forwards the messages whose receiver has moved. Ids do not change. shard_map.hpp locates the aggregates whose
// shard can no longer be computed from their id.
#pragma once

#include <functional>

#include <crema/declaration.hpp>
#include "storage/layout/record.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::recovery {

struct shard_change {
  shard_id before = 1, after = 1;  ///< the number of shards before and after the restore
  /// The placement or the split into microservices has changed, so aggregates move even if the number of shards stays the same.
  bool keys_change = false;

  bool moves() const noexcept { return before != after || keys_change; }
};

using record_consumer = std::function<void(storage::journal_record, shard_id)>;

/// `read(consumer, is_last)` must pass the records of all shards to the consumer, in the order of their events. It is called up to three
/// times. During the last call, `write` receives each record with its new shard. Throws storage_error (unsupported) if the shard of an
/// aggregate cannot be determined.
storage::restored_placement redistribute(const system_declaration& system, shard_change shards, std::uint16_t partitions,
                                         const std::function<void(const record_consumer&, bool is_last)>& read,
                                         const record_consumer& write);

}  // namespace crema::recovery
