#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::actors {

/// Finds the lane and the shard of an aggregate. Thread-safe.
struct locator {
  const system_declaration& system;
  const runtime_settings& settings;
  const storage::shard_map* shard_map = nullptr;  ///< null where there is one shard, which saves the lookups

  storage::lane lane_of(const storage::address& a) const noexcept {
    return {a.context, storage::partition_of(a, settings.partitions, settings.place.shards)};
  }
  /// The lane of a message from here to a receiver in `shard`.
  storage::lane lane_to(const storage::address& a, shard_id shard) const noexcept {
    return shard == settings.place.shard ? lane_of(a) : storage::lane_to_shard(a.context, shard);
  }

  shard_range shards_of(const context_declaration& c) const noexcept { return c.microservice.shards(settings.place.shards); }
  /// Whether the context's aggregates live in other shards only, those of another microservice.
  bool is_foreign(const context_declaration& c) const noexcept { return !shards_of(c).contains(settings.place.shard); }
  /// Of an aggregate that has a number.
  shard_id shard_of(const storage::address& a) const { return shard_map == nullptr ? 0 : shard_map->of(a.context, a.id); }
  /// Of a command's receiver. `keeps_number`: unless it has a key, it has the number of its sender, which lives here.
  shard_id shard_of(const storage::address& to, const value& command, bool keeps_number = false) const {
    if (shard_map == nullptr) return 0;
    const auto& receiver = system.contexts[to.context];
    if (receiver.key_of) return *receiver.shard_for(0, command, settings.place.shards);
    return keeps_number && !is_foreign(receiver) ? settings.place.shard : shard_of(to);
  }
  /// The other shards that can store a message for this shard's aggregates of the context, ascending.
  std::vector<shard_id> senders_to(const context_declaration& receiver) const;
};

}  // namespace crema::actors
