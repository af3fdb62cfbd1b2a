// The continuous backup of a simulated cluster. Customers order and are erased, while nodes are killed, restarted, replaced and added, and
// the store is slow, rejects, loses answers and lists badly. The backup's clock runs faster, so that batches are merged and expire.
//
// Invariants:
// - A restore has every order and erasure that was acknowledged before the latest moment that health has ever reported, and is consistent.
// - A restore from a listing that is cut short is rejected.
// - All replicas have the same commit at each log index.
// - A copy or a trial restore that runs beside the cluster stores no commit, and reports an error.
// - Once the faults end, the backup catches up.
#pragma once

#include <cstdint>

#include "testkit/sim/violations.hpp"

namespace crema::sim {

struct backup_run {
  violations found;
  std::uint64_t orders = 0, erasures = 0, restores = 0;
};

/// Adds to `out`.
void run_backup(std::uint64_t seed, backup_run& out);

}  // namespace crema::sim
