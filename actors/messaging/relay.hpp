// A relay is the actor that sends the durable messages of one outbox queue to another shard, where `arrivals` records them.
//
// Why each message takes effect exactly once, and in order, although batches and receipts are lost, late or repeated:
// - The relay reads only the durable outbox, so it never sends a message that a crash could undo.
// - Message ids increase within an outbox queue, and only one batch is in flight at a time. So a batch never skips a message that the
//   receiver does not have.
// - The receiver stores the id of the last message in the same record as the messages, and ignores all messages up to that id.
// - The receiver sends a receipt only when that record is durable, and the relay removes messages from the outbox only after a receipt. So
//   each message is always stored in at least one of the two shards.
// - A relay starts after a barrier in its own epoch, so the previous relay cannot remove any message afterwards.
#pragma once

#include "actors/dispatch/directory.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

struct relay_dependencies : shard_dependencies {
  record_clock& records;
  request_endpoint& network;
  actors::directory& directory;
};

/// Spawns the relay for the outbox queue of `guard`. `parent` monitors the new actor.
caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard);

}  // namespace crema::actors
