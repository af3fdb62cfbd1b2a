// The bank of examples/bank runs as microservices, and loses disks under load. An operator runs the real `crema recover` or
// `crema restore`. Clients send conflicting transfers, and repeat them under their keys.
//
// `account` or `transfer` is recovered from a continuous backup, from a reverted disk or from nothing, or all nodes are restored. A second
// loss may follow while the items of the first are open. All along, nodes are killed, stopped, paused and cut off, writes fail and the
// power is cut. That also interrupts the commands, which the operator then repeats.
//
// Invariants, once the faults end:
// - The cluster serves again, and its data pass bank_audit.hpp.
// - A recovery from the backup leaves the total of the accounts unchanged, also if they are in several shards.
// - An account rejects a transfer as `fenced` if and only if an open item names it.
// - After a write-off, no item is open and the invariants hold.
// - All replicas of a shard have the same data.
#pragma once

#include <cstdint>
#include <string>

#include "testkit/sim/violations.hpp"

namespace crema::sim {

struct recovery_run {
  violations found;
  std::string story;  ///< the deployment, and then a line for each loss and each settlement
  std::uint64_t transfers = 0, losses = 0, open_items = 0;
  std::uint64_t hash = 0;  ///< of the events and items that were checked
};

recovery_run run_recovery(std::uint64_t seed);

}  // namespace crema::sim
