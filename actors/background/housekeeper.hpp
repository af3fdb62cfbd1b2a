// Periodic maintenance: removes expired idempotency keys in batches, checks free disk space, releases memory when idle, and scrubs the
// store to find corruption early. It also runs the eraser. Runs under the root supervisor, and can be restarted without loss.
#pragma once

#include <atomic>
#include <cstdint>

#include "actors/background/eraser.hpp"
#include "actors/background/state_scrubber.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_ages.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

inline constexpr milliseconds between_scrubs{3600 * 1000};  ///< so that a small store is not read again and again

/// Scrub results since the node started.
struct scrub_status {
  std::atomic<std::uint64_t> bytes{0}, rounds{0};
  std::atomic<std::uint64_t> damaged{0};  ///< the count of the last complete round, or of the current round if higher
  synchronized<differing_states> states;  ///< likewise
};

struct housekeeper_dependencies : shard_dependencies {
  record_ages& ages;
  scrub_status& scrub;
  eraser_dependencies for_eraser;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_housekeeper(base_actor& parent, const housekeeper_dependencies& shared);

}  // namespace crema::actors
