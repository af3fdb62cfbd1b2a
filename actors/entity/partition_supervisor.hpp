// The partition supervisor routes messages to the aggregates of one partition of a context, and restarts the actors that fail. It owns no
// business data, so it can be restarted without loss.
//
// Every delivery to an aggregate's actor passes through the supervisor, which ensures that an aggregate has at most one actor. A failed
// actor is restarted after a backoff, loads its durable state, and gets the message again. A message that fails too often becomes a dead
// letter. A request or an ask is rejected on arrival if its aggregate could not finish it in time.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include <crema/record.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/failed_attempts.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/entity/entity.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

struct partition_supervisor_dependencies : shard_dependencies {
  random_source& random;
  record_clock& records;
  std::vector<context_status>& contexts;
  failed_attempts& failed;
  std::atomic<std::int64_t>& active;
  message_dispatcher& dispatcher;
  actors::directory& directory;
  const entity_dependencies& entities;
};

/// Spawns the supervisor of the partition `guard.where`, monitored by `parent`.
caf::actor spawn_partition_supervisor(base_actor& parent, const partition_supervisor_dependencies& shared,
                                      const context_declaration& context, fence guard);

}  // namespace crema::actors
