#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "actors/settings.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"
#include "storage/layout/shard_map.hpp"

namespace crema::actors {

/// Finds the outbox queue and the shard of an aggregate. Thread-safe.
struct locator {
  const system_declaration& system;
  const runtime_settings& settings;
  /// Maps each aggregate to its shard. Null if the system has only one shard.
  const storage::shard_map* shard_map = nullptr;

  storage::outbox_queue queue_of(const storage::address& a) const noexcept {
    return {a.context, storage::partition_of(a, settings.partitions, settings.place.shards)};
  }
  /// Returns the outbox queue in which this shard stores a message to the aggregate `a`. `shard` is the shard of that aggregate, and may be
  /// this shard or another shard.
  storage::outbox_queue queue_to(const storage::address& a, shard_id shard) const noexcept {
    return shard == settings.place.shard ? queue_of(a) : storage::queue_to_shard(a.context, shard);
  }

  shard_range shards_of(const context_declaration& c) const noexcept { return c.microservice.shards(settings.place.shards); }
  /// Whether the context belongs to another microservice, so that this shard has none of its aggregates.
  bool is_foreign(const context_declaration& c) const noexcept { return !shards_of(c).contains(settings.place.shard); }
  /// The shard of an aggregate whose id is known.
  shard_id shard_of(const storage::address& a) const { return shard_map == nullptr ? 0 : shard_map->of(a.context, a.id); }
  /// The shard of a command's receiver. Pass true for `keeps_id` if the receiver has the same id as the sending aggregate, which is in this
  /// shard. `keeps_id` is ignored if the receiver is found by a key.
  shard_id shard_of(const storage::address& to, const value& command, bool keeps_id = false) const {
    if (shard_map == nullptr) return 0;
    const auto& receiver = system.contexts[to.context];
    if (receiver.key_of) return *receiver.shard_for(0, command, settings.place.shards);
    return keeps_id && !is_foreign(receiver) ? settings.place.shard : shard_of(to);
  }
  /// Whether the state's placement field names another shard than this one. Requires context_declaration::placement_field.
  bool is_stray(const context_declaration& c, const value& state) const {
    const auto owners = shards_of(c);
    return owners.count > 1 && owners.of(c.placement_hash(state).value_or(0)) != settings.place.shard;
  }
  /// The other shards that may store messages for this shard's aggregates of the context `receiver`, in ascending order.
  std::vector<shard_id> senders_to(const context_declaration& receiver) const;
};

}  // namespace crema::actors
