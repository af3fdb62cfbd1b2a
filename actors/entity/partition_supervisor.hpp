// Routes messages to aggregates, and restarts failed ones. Each partition of a context has one supervisor. It owns no business data, so it
// can be restarted without loss.
//
// Every message to an aggregate's actor comes through here, so that each has at most one. A failed aggregate restarts from its
// durable state with a back-off and gets the message again; a message that fails too often goes to the dead letters. A request or an ask
// that its aggregate could not finish in time is refused.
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

/// `parent` monitors it.
caf::actor spawn_partition_supervisor(base_actor& parent, const partition_supervisor_dependencies& shared,
                                      const context_declaration& context, fence guard);

}  // namespace crema::actors
