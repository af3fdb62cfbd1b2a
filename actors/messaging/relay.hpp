// Sends durable messages to another shard, where `arrivals` records them.
#pragma once

#include <functional>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/record_clock.hpp"
#include "actors/runtime/shard_dependencies.hpp"

namespace crema::actors {

struct relay_dependencies : shard_dependencies {
  record_clock& records;
  const std::function<void(const message_batch&)>& send_to_shard;
  actors::directory& directory;
};

/// `parent` monitors it.
caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard);

}  // namespace crema::actors
