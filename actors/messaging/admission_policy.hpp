// Decides whether a shard accepts a new change. This is the only place that makes this decision, for changes from every source
// (ADR 115). Thread-safe.
//
// If a shard cannot store new changes, it keeps its reserved space for the work that it has already accepted. New work is treated as
// follows:
// - A client's command, a webhook, a replayed request or an erasure is rejected.
// - A step of a transaction whose coordinator is in another shard is rejected, so the transaction aborts in all shards.
// - Durable messages from another shard get no receipt, so they stay in the sender's outbox.
// - Records of other shards are not applied to a view that spans shards. They are read from those shards' journals later.
//
// Everything else is admitted without a check, because rejecting it would keep locks held, lose accepted work or block a repair. This
// covers reads, asks that record nothing, commit decisions and aborts, receipts, the shard's own messages and timers, copies of reference
// data, and recovery.
//
// The limits of one receiver (runtime.outboxMax, runtime.timersMax) are not checked here, because they do not affect the whole shard.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/result.hpp>
#include "actors/dispatch/request_counts.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/partner_shards.hpp"

namespace crema::actors {

enum class change_source : std::uint8_t {
  client,       ///< a client, an external service or an operator; the change counts against runtime.inFlightMax
  other_shard,  ///< another shard, which has already counted the client's request, if there is one
};

struct admission_policy_dependencies : shard_dependencies {
  const std::optional<partner_shards>& partners;
  const request_counts& requests;
};

class admission_policy {
 public:
  explicit admission_policy(const admission_policy_dependencies& shared) : shared_(shared) {}

  /// Returns the reason why the shard accepts no new change from this source now, or nullopt if it accepts changes. This function reads
  /// only counters, so it is cheap enough to call for every request.
  std::optional<rejection> rejection_for(change_source from) const;

 private:
  const char* exhausted_resource(change_source from) const;
  rejection not_recovered() const;

  const admission_policy_dependencies shared_;
};

}  // namespace crema::actors
