// Takes the commands of webhooks into a shard. Thread-safe.
#pragma once

#include "actors/supervision/services.hpp"
#include "core/ports/command_port.hpp"

namespace crema::actors {

/// Stores a webhook's command as a durable message, or as a dead letter if it has no receiver. The record belongs to no aggregate.
void store_external_fact(services& shared, command_request request, response_handler on_answer);

/// Whether a webhook can be delivered to this address. An address with a key is always valid, because the key finds or creates its
/// aggregate. An address with only an id must name an existing aggregate, because the webhook's sender supplies the id and could send any
/// number. If a record were written for an id that was never allocated, the context's id counter would jump ahead to that id.
bool has_aggregate(const services& shared, const storage::address& a);

}  // namespace crema::actors
