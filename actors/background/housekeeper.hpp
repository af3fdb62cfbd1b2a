// The housekeeper is the actor for periodic maintenance. It removes expired idempotency keys in batches, checks the free disk space,
// releases memory when the shard is idle, and scrubs the store (reads all of it in the background) to find corruption early. It also runs
// the eraser.
//
// The housekeeper is a child of the root supervisor. It runs on a separate thread, because it waits for the disk. A restart of the
// housekeeper loses no data.
#pragma once

#include <atomic>
#include <cstdint>

#include "actors/background/eraser.hpp"
#include "actors/background/state_scrubber.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_ages.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

/// The pause between two scrubs, so that a small store is not read continuously.
inline constexpr milliseconds between_scrubs{3600 * 1000};

/// Scrub results since the node started.
struct scrub_status {
  std::atomic<std::uint64_t> bytes{0}, rounds{0};
  /// The number of damaged values that the last complete scrub found, or that the current scrub has found if that is more.
  std::atomic<std::uint64_t> damaged{0};
  /// The stored states that differ from the result of replaying their events. The numbers are from the last complete check, or from the
  /// running check if that has found more.
  synchronized<differing_states> states;
};

struct housekeeper_dependencies : shard_dependencies {
  record_ages& ages;
  scrub_status& scrub;
  eraser_dependencies for_eraser;
  telemetry::job_progress& jobs;
};

/// Spawns the housekeeper. `parent` monitors the new actor.
caf::actor spawn_housekeeper(base_actor& parent, const housekeeper_dependencies& shared);

}  // namespace crema::actors
