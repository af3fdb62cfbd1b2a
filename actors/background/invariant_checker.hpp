// The invariant checker is the actor that keeps the sums of the invariants up to date with committed events, and stores checkpoints of
// these sums. At startup, it reads the journal from the last checkpoint. With several shards, it also fetches the amounts that other shards
// have recorded for aggregates of this shard.
//
// It is a child of the root supervisor. A restart of the invariant checker loses no data.
#pragma once

#include <functional>

#include "actors/execution/base_actor.hpp"
#include "actors/invariants/counted_invariants.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/network/unreadable_input.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

struct invariant_checker_dependencies : shard_dependencies {
  record_clock& records;
  counted_invariants& invariants;
  const request_endpoint* network;  ///< null if the system has only one shard
  unreadable_input& unreadable;
  telemetry::job_progress& jobs;
};

/// Asks the invariant checker to execute one step of settling an open item, which is an inconsistency left by a loss of data
/// (core/operations/settlement.hpp). The checker first waits, for a limited time, until the invariants are up to date.
struct settle_ids {
  /// The invariants and aggregate ids to settle. The `amount` of each entry is ignored.
  std::vector<invariant_sums::id_difference> ids;
  /// If true, any difference between the two sums of an invariant is written off. If false, the request is rejected if the sums differ for
  /// one of the ids.
  bool writes_off = false;
  std::function<void(std::optional<rejection>)> done;
};

/// Spawns the invariant checker. `parent` monitors the new actor.
caf::actor spawn_invariant_checker(base_actor& parent, const invariant_checker_dependencies& shared);

}  // namespace crema::actors
