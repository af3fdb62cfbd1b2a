// Wraps the node's service_transport if fault injection is enabled. Drops, delays and duplicates traffic according to the fault registry.
//
// It keeps the port's contract: a request is not sent after its time limit, and twice only if it is repeatable. A loss is reported as a
// timeout of a request that may have been sent, as on a real network. The fault keeper does the waiting, so this also works in virtual
// time.
#pragma once

#include <memory>

#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/clock.hpp"
#include "actors/faults/faults.hpp"
#include "core/base/process/lifetime_guard.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::actors {

struct faulty_transport_dependencies {
  const clock& time;
  fault_registry& faults;
  span_recorder& spans;
  actors::directory& directory;
  const process::lifetime_guard& alive;  ///< closed before the other members are destroyed; later responses are dropped
};

std::shared_ptr<service_transport> with_faults(std::shared_ptr<service_transport> real, const faulty_transport_dependencies& shared);

}  // namespace crema::actors
