// The bulkhead of a context is an actor that supervises the context's partitions, and protects them from too many asks from other contexts.
// In this actor, a "call" is an ask that has been passed on to the participant.
//
// The bulkhead has a limited number of slots, a queue, a timeout and a circuit breaker. Every ask has exactly one outcome: a reply, a
// rejection or a timeout. An ask that could not finish in time is rejected at once (core/messages/admission_control.hpp). Senders share the
// queue fairly, and staff are rejected last.
//
// A slot represents one busy aggregate. All calls to that aggregate share the slot, and the slot stays taken until their work ends, even if
// their callers have timed out. In a microservice, all shards that a node leads share one limit, so each additional node adds slots.
//
// A transaction is admitted as a whole. Once one of its asks is admitted, its other asks may exceed the length limit of the queue, and the
// number of probes that a half-open circuit allows. Otherwise every transaction could get only some of its asks admitted, abort, and repeat
// that for ever. If only one transaction uses the bulkhead, and its asks still cannot start in time, the cause is not overload. The
// transaction then times out, which counts as a failed attempt if a durable message began it.
//
// A batch of asks (dispatch/ask_batch.hpp) takes one slot. The bulkhead keeps a pool of entities that decide such batches.
//
// The circuit breaker measures only the time that the participant itself works. It ignores the wait in a mailbox, and the time and failures
// of the aggregates that the participant asks in turn. A crash of a partition counts as a failed call. So does a rejection while every slot
// is taken by a call that has timed out.
#pragma once

#include <crema/declaration.hpp>
#include "actors/execution/base_actor.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// Spawns the bulkhead of a context, monitored by `parent`. The bulkhead receives asks, the replies to them, and faults_changed.
caf::actor spawn_bulkhead(base_actor& parent, services& shared, const context_declaration& context);

}  // namespace crema::actors
