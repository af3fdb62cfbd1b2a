// The bulkhead of a context: it supervises the context's partitions, and guards them against asks from other contexts.
//
// It has a limited number of slots, a queue, a timeout and a circuit breaker. Every ask has exactly one outcome: a reply, a rejection or a
// timeout. An ask that could not finish in time is refused at once (core/messages/admission_control.hpp). Senders share the
// queue fairly, and staff are refused last.
//
// A slot stands for an aggregate that is at work. All calls to one aggregate share it, and it is held until their work ends, also after
// their callers have timed out. In a microservice, the shards that a node leads share one limit, so each further node adds slots.
//
// A chain is admitted as a whole: once one of its asks is, the others may exceed the queue's length, and the probes of a half-open circuit.
// Otherwise each chain could get a part of its asks in, abort, and repeat that for ever. If a chain has the bulkhead to itself, and its
// asks still cannot start in time, that is no overload. It times out, which counts as a failed attempt of a durable message.
//
// A batch of asks (dispatch/ask_batch.hpp) takes one slot. The bulkhead gives it to an entity of its own, and keeps a pool of those.
//
// The circuit judges only the partner's own time: not the wait in a mailbox, and not the time or the failure of the partner's partners. A
// crash of a partition counts as a failed call, and so does a refusal while every slot is held by a call that has timed out.
#pragma once

#include <crema/declaration.hpp>
#include "actors/execution/base_actor.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// `parent` monitors it. It takes deliveries, their replies, and faults_changed.
caf::actor spawn_bulkhead(base_actor& parent, services& shared, const context_declaration& context);

}  // namespace crema::actors
