#pragma once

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
  const storage::shard_map* shard_map = nullptr;  ///< null where there is one shard

  storage::lane lane_of(const storage::address& a) const noexcept {
    return {a.context, storage::partition_of(a, settings.partitions, settings.place.shards)};
  }
  /// Whether the context's aggregates live in other shards only, those of another microservice.
  bool is_foreign(const context_declaration& c) const noexcept { return !shards_of(c).contains(settings.place.shard); }
  shard_range shards_of(const context_declaration& c) const noexcept { return c.microservice.shards(settings.place.shards); }
  /// The shard of a receiver that is foreign, or addressed by key, or by a number other than the sender's.
  shard_id shard_of(const storage::address& to, const value& command) const {
    const auto& receiver = system.contexts[to.context];
    if (receiver.key_of == nullptr) return shard_map->of(to.context, to.id);
    return receiver.shard_for(to.id, command, settings.place.shards).value_or(receiver.microservice.beside(settings.place));
  }
};

}  // namespace crema::actors
