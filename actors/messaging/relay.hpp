// Sends durable messages to another shard, where `arrivals` records them.
//
// Why each message takes effect exactly once, and in order, although batches and receipts are lost, late or repeated:
// - The relay reads only the durable outbox, so it sends no message that a crash could take back.
// - Ids increase within a lane, and one batch is under way at a time. So a batch never skips a message that its receiver lacks.
// - The receiver stores the last id of the lane in the record that has the messages, and ignores all up to that id.
// - A receipt leaves only when that record is durable, and only a receipt consumes messages here. So one shard or both have each message.
// - A relay starts after a barrier in its own epoch, so its predecessor can consume nothing afterwards.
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

/// `parent` monitors it.
caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard);

}  // namespace crema::actors
