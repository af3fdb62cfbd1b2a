// Gives each message to its aggregate, and restarts the ones that fail: one supervisor for each partition of a context. Owns no business
// data: losing it loses nothing.
//
// Every message to an aggregate comes through here, so that there is one writer for each. A failed aggregate restarts from its
// durable state with a back-off and gets the message again; a message that fails too often goes to the dead letters.
#pragma once

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

caf::actor spawn_partition_supervisor(base_actor& parent, services& shared, const context_declaration& context, fence guard);

}  // namespace crema::actors
