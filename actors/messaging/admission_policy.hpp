// The one place that decides whether a shard takes on a new change, wherever that change comes from (docs/adr/0115). Thread-safe.
//
// A shard that cannot store new changes keeps its reserve for the work that it has already accepted:
//
//   a client's command, a webhook, a replayed request, an erasure    are refused
//   a step of a transaction whose root is in another shard           is refused, so the transaction aborts in all shards
//   durable messages from another shard                              get no receipt, so they wait in the sender's outbox
//   records of other shards, for a view that spans shards            are not applied, so they wait in the journals of those shards
//
// Everything else passes without a check, because refusing it would keep locks, lose accepted work or block a repair: reads, asks that
// record nothing, commit decisions and aborts, receipts, the shard's own messages and timers, copies of reference data, and recovery.
//
// The limits of one receiver (runtime.outboxMax, runtime.timersMax) are not checked here, because they do not affect the whole shard.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/result.hpp>
#include "actors/dispatch/request_counts.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "recovery/protocol/partner_shards.hpp"

namespace crema::actors {

enum class change_source : std::uint8_t {
  client,       ///< also an external service or an operator; it counts against runtime.inFlightMax
  other_shard,  ///< that shard has counted the request, if there is one
};

struct admission_policy_dependencies : shard_dependencies {
  const std::optional<partner_shards>& partners;
  const request_counts& requests;
};

class admission_policy {
 public:
  explicit admission_policy(const admission_policy_dependencies& shared) : shared_(shared) {}

  /// Why the shard takes no new change from this source now; nullopt if it does. It reads only counters, so it suits every request.
  std::optional<rejection> refusal(change_source from) const;

 private:
  const char* exhausted_resource(change_source from) const;
  rejection not_recovered() const;

  const admission_policy_dependencies shared_;
};

}  // namespace crema::actors
