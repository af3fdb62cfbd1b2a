// Puts records into another number of shards: several become one, then one becomes several. For `restore`.
//
// Aggregates that act together stay together. An aggregate goes where its context places it, by its state. One that is not placed goes with
// those whose steps it confirmed, that share its number, or that began its conversation, so what was asked for stays with its asker; else
// where its number says. A message whose receiver lives elsewhere then is sent there by the first node that starts. Numbers stay as they
// are: homes.hpp finds those that say nothing any more.
#pragma once

#include <functional>

#include <crema/declaration.hpp>
#include "storage/journal/record.hpp"
#include "storage/tables/homes.hpp"

namespace crema::storage {

struct shard_change {
  shard_id before = 1, then = 1;
  bool keys_change = false;  ///< aggregates move, though the number of shards may stay

  bool moves() const noexcept { return before != then || keys_change; }
};

using record_taker = std::function<void(journal_record, shard_id)>;

/// `read(take, is_last)` gives `take` the records of all shards in the order of their events; it is called up to three times. During the
/// last, `write` gets them with their new shards. Throws storage_error (unsupported) where two would be parted that must not be.
old_homes redistribute(const system_declaration& system, shard_change shards, std::uint16_t partitions,
                       const std::function<void(const record_taker&, bool is_last)>& read, const record_taker& write);

}  // namespace crema::storage
