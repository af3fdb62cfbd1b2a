// Opens one state for a read, and opens it again if a snapshot on another node is lost before the read has seen any data. So a planned
// restart or a leadership transfer does not fail a page. A read that has seen data is rejected instead, because it must not mix two states.
#pragma once

#include <functional>

#include "cluster/facade/cut_finder.hpp"

namespace crema::cluster {

/// `port_of` makes the port that reads the snapshots. `done` is called once, on any thread, unless the node stops.
void open_reopening_state(cut_ports ports, state_request wanted, std::function<state_ptr(shard_pins)> port_of, state_handler done);

}  // namespace crema::cluster
