// Reshards records for `restore`: merges all shards into one, then splits that one.
//
// Aggregates that interact stay together. If its context declares a placement, an aggregate is placed by its state. Otherwise it follows
// the aggregates that share its number, whose steps it confirmed, or that began its conversation, so partners mostly stay with their
// caller. Failing that, its number decides. The first node that starts forwards messages whose receiver has moved. Numbers do not change;
// shard_map.hpp locates aggregates whose number no longer gives their shard.
#pragma once

#include <functional>

#include <crema/declaration.hpp>
#include "storage/layout/record.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::storage {

struct shard_change {
  shard_id before = 1, then = 1;
  bool keys_change = false;  ///< aggregates move, though the number of shards may stay

  bool moves() const noexcept { return before != then || keys_change; }
};

using record_consumer = std::function<void(journal_record, shard_id)>;

/// `read(take, is_last)` gives `take` the records of all shards in the order of their events; it is called up to three times. During the
/// last, `write` gets them with their new shards. Throws storage_error (unsupported) if the shard of an aggregate cannot be told.
restored_placement redistribute(const system_declaration& system, shard_change shards, std::uint16_t partitions,
                                const std::function<void(const record_consumer&, bool is_last)>& read, const record_consumer& write);

}  // namespace crema::storage
