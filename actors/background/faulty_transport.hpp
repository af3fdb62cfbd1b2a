// Wraps the node's service_transport if fault injection is enabled. The wrapper drops, delays and duplicates the traffic with external
// services, as the fault registry directs.
//
// The wrapper keeps the contract of service_transport: a request is never sent after its time limit, and is sent twice only if it is
// repeatable. A lost request or response is reported as a timeout of a request that may have been sent, as on a real network. Delays are
// timed by the fault injector actor, so they also work in virtual time.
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
  /// Closed before the other dependencies are destroyed. Responses that arrive later are dropped.
  const process::lifetime_guard& alive;
};

std::shared_ptr<service_transport> with_faults(std::shared_ptr<service_transport> real, const faulty_transport_dependencies& shared);

}  // namespace crema::actors
