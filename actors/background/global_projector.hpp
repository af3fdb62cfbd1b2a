// Keeps one view without a placement current, in the first of several shards (storage/tables/global_view.hpp). It fetches the journals of
// all shards from their leaders, and commits the changed rows with its position in each. It also fills the view when that is being built.
#pragma once

#include <cstdint>
#include <vector>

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
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

/// How far the committed rows have come.
struct global_view_status {
  std::vector<std::uint64_t> positions;  ///< by shard; the highest number if it is not read. Empty: its projector has not begun
  std::uint64_t behind = 0;              ///< offsets of all shards, as far as these have told, and deferred records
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
  telemetry::duty_progress& duties;
  const admission_policy& admission;
};

/// `parent` monitors it.
caf::actor spawn_global_projector(base_actor& parent, const global_projector_dependencies& shared, const view_declaration& view,
                                  fence guard);

}  // namespace crema::actors
