// The café's workloads for the simulation. Orders, drinks, receipts, drawer and report agree, and no order is lost or placed twice.
#pragma once

#include "testkit/sim/workload.hpp"

namespace cafe {

/// Everything is paid at the counter.
crema::sim::workload counter_workload();
/// Most orders are paid at a faulty Stripe or Toss.
crema::sim::workload paying_workload();

}  // namespace cafe
