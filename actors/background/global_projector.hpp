// The global projector is the actor that updates one global view (storage/tables/global_view.hpp). A global view needs the events of all
// shards, because it declares no placement that would split it by shard. Its rows are stored in the first shard.
//
// The projector fetches the journal of each shard (a "source") from that shard's leader. It commits the changed rows together with its
// position in each journal. It also fills the view while the view is being built.
#pragma once

#include <cstdint>
#include <vector>

#include "actors/background/view_waiters.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/messaging/admission_policy.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/network/unreadable_input.hpp"
#include "core/base/process/synchronized.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

/// The progress of a global view's committed rows.
struct global_view_status {
  /// The view's position in each shard's journal, or the maximum value for a shard that the view does not read. Empty until the view's
  /// projector has started.
  std::vector<std::uint64_t> positions;
  /// The view's lag: how far the shards' journals are ahead of the view, plus the number of records that were read but not yet projected.
  std::uint64_t behind = 0;
};

struct global_projector_dependencies : shard_dependencies {
  record_clock& records;
  fault_registry& faults;
  span_recorder& spans;
  actors::directory& directory;
  request_endpoint& network;
  synchronized<global_view_status>& status;
  const type_catalog& types_to_follow;
  unreadable_input& unreadable;
  telemetry::job_progress& jobs;
  const admission_policy& admission;
  view_waiters& readers;
};

/// Spawns the projector of `view`. `parent` monitors the new actor.
caf::actor spawn_global_projector(base_actor& parent, const global_projector_dependencies& shared, const view_declaration& view,
                                  fence guard);

}  // namespace crema::actors
