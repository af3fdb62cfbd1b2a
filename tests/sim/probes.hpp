// Shows which of the kernel's rare branches (kernel/probes.hpp) the simulations of this process have reached.
#pragma once

#include <ostream>

namespace crema::sim {

/// Writes how often each probe was reached.
void report_probes(std::ostream& out);

/// Runs the market in several layouts, and the system of shards.hpp. Returns false if a run fails, or if no run reaches one of the probes,
/// and writes which.
bool reaches_all_probes(std::ostream& out);

}  // namespace crema::sim
