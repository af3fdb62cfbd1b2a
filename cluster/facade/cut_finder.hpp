// Opens one state over several shards, without a lock and without delaying a writer (ADR 179).
//
// 1. Each shard pins a snapshot. The cut is the highest end of their journals, so every step in a snapshot has committed below the cut.
// 2. In rounds, each shard adds its later steps that have committed below the cut (storage/queries/cut_snapshot.hpp). If a round adds
//    nothing anywhere, there was an instant between the last two rounds at which the snapshots had all recorded steps below the cut.
// 3. A step may have committed without being recorded yet. If a shard has such an intent, the finder waits for the committed ones, and
//    needs one more round that adds nothing.
// 4. The views apply the events that they lack.
//
// No function blocks.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "cluster/facade/shard_pin.hpp"

namespace crema::cluster {

/// The snapshots of one state, by shard. A shard that the state does not need has none.
using shard_pins = std::vector<std::shared_ptr<const shard_pin>>;

/// Everything that this refers to must stay valid until the readers have stopped.
struct cut_ports {
  system_facade& facade;
  std::vector<shard_reader*> readers;  ///< by shard
  /// Makes the shards give their later records sequences above those of all records so far, so that the rounds end soon.
  std::function<void(shard_range)> raise_watermarks = [](shard_range) {};
};

/// `done` is called once, on any thread, unless the node stops.
void find_cut(cut_ports ports, state_request wanted, std::function<void(result<shard_pins>)> done);

}  // namespace crema::cluster
